ssi_library(job COLD
  SOURCES eligible_nodes.cc home_supervisor.cc job.cc job_link.cc job_members.cc
          eviction.cc job_requests.cc stats.cc supervisor_end.cc
          job_children.cc adoption/adopting.cc adoption/idle_exit.cc
          adoption/supervisor_adopted.cc explain/explain_report.cc
          explain/explainer.cc explain/file_call_prediction.cc front/front.cc
          front/front_link.cc front/front_log.cc front/front_signals.cc
          front/front_stops.cc front/front_witness.cc startup/handover.cc
          startup/launch.cc startup/outer_job.cc startup/run_supervisor.cc
          startup/small_supervisor.cc
          whole/directory_metadata.cc save/gathering.cc whole/image_transfer.cc
          save/job_checkpoints.cc whole/job_departure.cc save/job_quiescer.cc
          save/namespaced_job_checkpoints.cc whole/namespaced_job_migration.cc
          save/termination.cc
          whole/open_host.cc whole/departure_checks.cc save/job_undo_log.cc
          save/file_options.cc debug/run_beside.cc
          save/obstacle_watch.cc save/save_turn.cc save/task_saves.cc
          placement/placer.cc placement/process_probe.cc
          placement/process_tracker.cc placement/slot_client.cc
          save/effect_saves.cc
  DEPS ssi::deputy ssi::deputy_calls ssi::stand_in ssi::base ssi::checkpoint
       ssi::process ssi::proto ssi::fs_shared ssi::supervisor ssi::migration
       ssi::balancer ssi::tracer ssi::undo ssi_static)
