ssi_library(job COLD
  SOURCES adopting.cc checkpoint_options.cc explain_report.cc explainer.cc file_fate.cc directory_metadata.cc
          front.cc front_log.cc front_signals.cc front_stops.cc front_witness.cc
          gathering.cc halt.cc handover.cc
          home_supervisor.cc job.cc job_checkpoints.cc job_departure.cc
          front_link.cc job_link.cc job_members.cc job_moving.cc job_requests.cc job_saving.cc
          launch.cc open_host.cc other_nodes.cc outer_job.cc processes.cc
          run_supervisor.cc supervisor_adopted.cc supervisor_end.cc
          sent_image.cc small_supervisor.cc stats.cc idle_exit.cc
  DEPS ssi::deputy ssi::home_calls ssi::stand_in ssi::base ssi::checkpoint
       ssi::process ssi::proto ssi::fs ssi::supervisor ssi::migration
       ssi_static)
