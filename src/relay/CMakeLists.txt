ssi_library(relay COLD
  SOURCES home_end.cc home_end_requests.cc host_streams.cc job_directory.cc
          job_host.cc job_host_home.cc job_host_link.cc generations.cc
          memory_server.cc relay.cc restarted_job.cc restarted_streams.cc
          restarted_input.cc file_plan.cc scratch.cc shared_log.cc
          generations_restart.cc run_relay.cc stream_log.cc stream_tunnel.cc
          lock_checkpoints.cc output_plan.cc answer_query.cc append_tunnel.cc
          restart_cpu.cc restart_point.cc undo_plan.cc
          outputs/output_claim.cc outputs/output_files.cc
          outputs/output_journal.cc outputs/output_tail.cc
          outputs/own_messages.cc
          task/private_directories.cc task/task_init.cc task/task_messages.cc
          task/task_relay.cc task/task_resume.cc
  DEPS ssi::base ssi::checkpoint ssi::job ssi::migration ssi::process
       ssi::fs ssi::proto ssi::remote ssi::undo PkgConfig::libxxhash
       ssi::files_home ssi::stand_in)
