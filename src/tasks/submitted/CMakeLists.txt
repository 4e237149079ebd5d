ssi_messages(queue_messages queue.proto)

ssi_library(submitted COLD
  SOURCES client.cc dependencies.cc elements.cc feeder.cc job_access.cc job_changes.cc job_control.cc
          job_line.cc rehearse.cc
          job_logs.cc job_record.cc job_spec.cc job_survey.cc ledger.cc old_queue.cc
          overview.cc plain_sbatch.cc sbatch_call.cc site_facts.cc slurm_jobs.cc slurm_listing.cc
          stored.cc submit.cc
          runner/allocation_meter.cc runner/end_plan.cc runner/job_log.cc runner/job_server.cc
          runner/own_element.cc runner/own_job.cc runner/lease_guard.cc runner/plain_script.cc
          runner/rehearsed_script.cc runner/run_job.cc runner/runner.cc runner/runner_end.cc
          runner/saved_script.cc runner/saved_state.cc runner/step_listener.cc runner/task_spec.cc
          runner/runner_stop.cc runner/signal_witness.cc runner/time_limits.cc
  DEPS ssi::queue_messages ssi::slurm_jobs ssi::tasks ssi::up)
