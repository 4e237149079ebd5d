ssi_library(job COLD
  SOURCES eligible_nodes.cc home_supervisor.cc job.cc job_link.cc job_members.cc
          eviction.cc job_requests.cc processes.cc stats.cc supervisor_end.cc
          job_children.cc adoption/adopting.cc adoption/idle_exit.cc
          adoption/supervisor_adopted.cc explain/explain_report.cc
          explain/explainer.cc explain/file_call_prediction.cc front/front.cc
          front/front_link.cc front/front_log.cc front/front_signals.cc
          front/front_stops.cc front/front_witness.cc startup/handover.cc
          startup/launch.cc startup/outer_job.cc startup/run_supervisor.cc
          startup/small_supervisor.cc whole/checkpoint_options.cc
          whole/directory_metadata.cc whole/gathering.cc whole/image_transfer.cc
          whole/job_checkpoints.cc whole/job_departure.cc whole/job_quiescer.cc
          whole/namespaced_job_checkpoints.cc whole/namespaced_job_migration.cc
          whole/termination.cc
          whole/open_host.cc whole/departure_checks.cc whole/job_undo_log.cc
          whole/file_options.cc debug/run_beside.cc
          whole/obstacle_watch.cc whole/save_turn.cc whole/task_saves.cc
          placement/placer.cc placement/process_probe.cc
          placement/process_tracker.cc placement/slot_client.cc
  DEPS ssi::deputy ssi::home_calls ssi::stand_in ssi::base ssi::checkpoint
       ssi::process ssi::proto ssi::fs ssi::supervisor ssi::migration
       ssi::balancer ssi::call_tracer ssi::undo ssi_static)
