ssi_library(base
  SOURCES worker_threads.cc asio_impl.cc program_output.cc busy_poll.cc check.cc
          clock.cc cpus.cc fault.cc files.cc log.cc log_impl.cc loop.cc
          message_socket.cc name_service.cc paths.cc fd_reserve.cc result.cc
          spawn.cc standard_streams.cc disabled_features.cc text_lines.cc
          unique_fd.cc unix_socket.cc user_namespace.cc utf8.cc text_format.cc
          fiber.cc file_system_types.cc mounts.cc gpus.cc container_paths.cc
          routine_timer.cc state_dirs.cc write_error.cc
          environment.cc this_machine.cc wording.cc printable.cc parallel.cc
  ALONE log_impl.cc
  DEPS Threads::Threads Boost::headers)
# spdlog and fmt are compiled in log_impl.cc.
set_source_files_properties(log_impl.cc PROPERTIES
  COMPILE_OPTIONS "$<$<CONFIG:Release,RelWithDebInfo>:${SSI_COLD}>")
target_compile_definitions(ssi_base PUBLIC SPDLOG_FMT_EXTERNAL SPDLOG_COMPILED_LIB)
