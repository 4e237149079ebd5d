ssi_messages(task_messages tasks.proto)

ssi_library(tasks COLD
  SOURCES home/batch_setup.cc home/direct_executor.cc home/input_source.cc
          home/line_warnings.cc home/live_output.cc home/prefix.cc
          home/repeat_filter.cc home/reporter.cc home/run.cc home/sharing.cc
          home/stream_writer.cc home/task_requests.cc home/task_streams.cc
          home/task_table.cc home/worker.cc home/worker_set.cc
          host/eviction.cc host/guard.cc host/held_slots.cc
          host/home_link.cc host/host_log.cc host/hosted_task.cc
          host/input_pipe.cc host/kill_switch.cc host/late_output.cc host/output_pipe.cc
          host/output_spool.cc host/spawn_task.cc host/task_host.cc lease.cc
          named_paths.cc run_directory.cc
          home/pool_outlook.cc home/progress_rules.cc home/suggestion.cc
          home/triage.cc host/host_context.cc host/hosted_task_end.cc
          host/save_forecast.cc runs/save_history.cc host/task_list.cc
          home/job_ids.cc job/command_directory.cc job/id_needs.cc
          job/job_builder.cc job/job_script.cc job/site_scratch.cc
          job/task_environment.cc job/script_request.cc job/variables.cc
          runs/failed_checkpoints.cc home/node_health.cc
          runs/resume_tries.cc home/task_inspection.cc runs/debug_sessions.cc
          runs/oom_watch.cc runs/requeue_option.cc host/hosted_task_requeue.cc
          runs/notice.cc runs/reap_children.cc job/signal_names.cc
          runs/checkpoint_record.cc home/rehearsal.cc home/requeued_runs.cc runs/space_forecast.cc
          home/service.cc host/port_server.cc ports/home_port.cc ports/peer_user.cc
          ports/port_option.cc ports/task_listener.cc ports/tunnel.cc
          containers/container_client.cc containers/container_holder.cc
          containers/container_server.cc relay/private_directories.cc
          relay/task_init.cc relay/task_messages.cc relay/task_relay.cc
          relay/task_resume.cc relay/left_files.cc relay/log_end.cc job/private_paths.cc
          runs/process_usage.cc runs/saved_run.cc runs/self_saving_run.cc
  DEPS ssi::balancer ssi::batch ssi::relay ssi::task_messages ssi::workers)

ssi_library(task_commands COLD
  SOURCES commands/cancel.cc commands/commands.cc commands/job_queries.cc
          commands/mpi_launcher.cc commands/own_job.cc
          commands/rank_streams.cc commands/ranks.cc commands/srun.cc
          commands/step.cc commands/step_cpus.cc commands/apptainer.cc
          commands/sbcast.cc
  DEPS ssi::tasks)
