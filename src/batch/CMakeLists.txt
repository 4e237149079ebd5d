ssi_library(batch COLD
  SOURCES batch.cc failed_lines.cc line_processes.cc line_source.cc output.cc output_collector.cc
          queue.cc running_jobs.cc script.cc shell_words.cc slots.cc spool.cc start_job.cc
          status_line.cc
  DEPS ssi::base ssi::process ssi::proto ssi::balancer)
