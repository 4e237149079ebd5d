ssi_library(relay COLD
  SOURCES answer_query.cc append_tunnel.cc generations.cc generations_restart.cc
          home_end.cc home_end_requests.cc host_streams.cc job_host.cc
          job_host_home.cc job_host_link.cc lock_checkpoints.cc memory_server.cc
          relay.cc run_relay.cc stream_log.cc stream_tunnel.cc
          outputs/output_claim.cc outputs/output_files.cc
          outputs/output_journal.cc outputs/output_tail.cc
          outputs/own_messages.cc
          restart_cpu.cc restarted_input.cc
  DEPS ssi::base ssi::checkpoint ssi::job ssi::migration ssi::process
       ssi::fs_shared ssi::proto ssi::remote ssi::undo PkgConfig::libxxhash
       ssi::fs_home ssi::restart ssi::stand_in)
