ssi_library(relay COLD
  SOURCES answer_query.cc append_tunnel.cc generations.cc generations_restart.cc
          home_end.cc home_end_requests.cc host_streams.cc job_host.cc
          job_host_home.cc job_host_link.cc lock_checkpoints.cc memory_server.cc
          relay.cc run_relay.cc stream_log.cc stream_tunnel.cc
          outputs/output_claim.cc outputs/output_files.cc
          outputs/output_journal.cc outputs/output_tail.cc
          outputs/own_messages.cc
          containers/container_client.cc containers/container_holder.cc
          containers/container_server.cc
          task/private_directories.cc task/task_init.cc task/task_messages.cc
          task/task_relay.cc task/task_resume.cc
  DEPS ssi::base ssi::checkpoint ssi::job ssi::migration ssi::process
       ssi::fs ssi::proto ssi::remote ssi::undo PkgConfig::libxxhash
       ssi::files_home ssi::restart ssi::stand_in)
