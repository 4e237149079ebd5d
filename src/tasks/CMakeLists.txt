# Generated protobuf code is a separate target, without our warning flags.
add_library(ssi_task_messages STATIC)
add_library(ssi::task_messages ALIAS ssi_task_messages)
ssi_cold(ssi_task_messages)
target_link_libraries(ssi_task_messages PUBLIC protobuf::libprotobuf ssi_sanitize)
target_include_directories(ssi_task_messages
                           SYSTEM PUBLIC ${PROJECT_BINARY_DIR}/src)
file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/src/tasks)
set_target_properties(ssi_task_messages PROPERTIES UNITY_BUILD OFF)
protobuf_generate(TARGET ssi_task_messages LANGUAGE cpp
  PROTOS ${CMAKE_CURRENT_SOURCE_DIR}/tasks.proto
  PROTOC_OUT_DIR ${PROJECT_BINARY_DIR}/src/tasks)

ssi_library(tasks COLD
  SOURCES home/batch_setup.cc home/direct_executor.cc home/input_source.cc
          home/line_warnings.cc home/live_output.cc home/prefix.cc
          home/repeat_filter.cc home/reporter.cc home/run.cc home/sharing.cc
          home/stream_writer.cc home/task_requests.cc home/task_streams.cc
          home/task_table.cc home/worker.cc home/worker_set.cc
          host/environment.cc host/eviction.cc host/guard.cc host/held_slots.cc
          host/home_link.cc host/host_log.cc host/hosted_task.cc
          host/input_pipe.cc host/kill_switch.cc host/late_output.cc host/output_pipe.cc
          host/output_spool.cc host/spawn_task.cc host/task_host.cc lease.cc
          named_paths.cc run_directory.cc
          home/pool_outlook.cc home/progress_rules.cc home/suggestion.cc
          home/triage.cc host/host_context.cc host/hosted_task_end.cc
          host/save_history.cc host/task_list.cc
  DEPS ssi::balancer ssi::batch ssi::relay ssi::task_messages)
