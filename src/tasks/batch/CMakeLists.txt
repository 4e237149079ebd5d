ssi_messages(inspect_messages inspect.proto)

ssi_library(batch COLD
  SOURCES batch.cc failed_lines.cc job_log.cc journal/complete_list.cc
          journal/find_journal.cc journal/history.cc journal/journal.cc
          journal/journal_file.cc ledger.cc line_guard.cc line_processes.cc
          line_source.cc local_executor.cc outcome.cc output.cc
          output_collector.cc progress.cc queue.cc script.cc shell_words.cc
          slots.cc spool.cc start_job.cc status_line.cc task_syntax.cc
          ended_run.cc checkpoint_states.cc journal/output_copy.cc disbatch.cc text_store.cc user_signals.cc
          journal/journal_leases.cc locked_file.cc recorder.cc line_copy.cc
          earlier_output.cc ended_output.cc line_server.cc
  DEPS ssi::accounting ssi::base ssi::process ssi::proto ssi::balancer PkgConfig::libxxhash
       PkgConfig::libzstd ssi::inspect_messages)
