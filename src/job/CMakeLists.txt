ssi_library(job COLD
  SOURCES adoption/adopting.cc whole/checkpoint_options.cc explain/explain_report.cc explain/explainer.cc explain/file_call_prediction.cc whole/directory_metadata.cc
          front/front.cc front/front_log.cc front/front_signals.cc front/front_stops.cc front/front_witness.cc
          whole/gathering.cc whole/job_quiescer.cc startup/handover.cc
          home_supervisor.cc job.cc whole/job_checkpoints.cc whole/job_departure.cc
          front/front_link.cc job_link.cc job_members.cc whole/namespaced_job_migration.cc job_requests.cc whole/namespaced_job_checkpoints.cc
          startup/launch.cc whole/open_host.cc eligible_nodes.cc startup/outer_job.cc processes.cc
          startup/run_supervisor.cc adoption/supervisor_adopted.cc supervisor_end.cc
          whole/image_transfer.cc startup/small_supervisor.cc stats.cc adoption/idle_exit.cc
  DEPS ssi::deputy ssi::home_calls ssi::stand_in ssi::base ssi::checkpoint
       ssi::process ssi::proto ssi::fs ssi::supervisor ssi::migration
       ssi_static)
