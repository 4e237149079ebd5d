# The init of the sandbox: freestanding, never sanitized, embedded below.
add_executable(sandbox_init sandbox_init.cc ../process/agent_code.S)
target_include_directories(sandbox_init PRIVATE ${PROJECT_SOURCE_DIR}/src)
target_compile_options(sandbox_init PRIVATE
  $<$<COMPILE_LANGUAGE:CXX>:-Os;-ffreestanding;-fno-exceptions;-fno-rtti>
  $<$<COMPILE_LANGUAGE:CXX>:-fno-stack-protector>
  $<$<COMPILE_LANG_AND_ID:CXX,GNU>:-fno-tree-loop-distribute-patterns>
  $<$<COMPILE_LANGUAGE:CXX>:-fno-asynchronous-unwind-tables;-fcf-protection=none>
  -fno-pic -Wall -Wextra)
target_link_options(sandbox_init PRIVATE
  -nostdlib -static -no-pie -Wl,--build-id=none -Wl,-z,noexecstack)
set_target_properties(sandbox_init PROPERTIES
  RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR} LINK_FLAGS_RELWITHDEBINFO "-s" LINK_FLAGS_RELEASE "-s")

ssi_library(remote
  SOURCES accepted_signals.cc admission.cc away_calls.cc away_cpu_time.cc
          away_own.cc away_plain.cc away_process.cc away_realtime.cc
          away_signals.cc
          away_waits.cc body.cc body_capture.cc body_files.cc body_threads.cc
          call_listener.cc camp.cc carried_vdso.cc cpu_share.cc execution.cc
          file_mapper.cc forwarder.cc guest.cc guest_adapted.cc guest_capture.cc
          guest_files.cc guest_life.cc guest_source.cc guest_stops.cc
          guest_supervisor.cc guest_target.cc guest_task.cc guest_tasks.cc
          guest_thread.cc guest_usage.cc hidden_faults.cc lacks.cc landlock.cc
          memory_links.cc own_files.cc remote.cc robust_locks.cc sandbox.cc
          sandbox_blob.S sandbox_kind.cc sandbox_start.cc served_maps.cc
          shared_sandbox.cc sleeper.cc traced_guest.cc watchdog.cc
  ALONE guest_supervisor.cc
  DEPS ssi::base ssi::process ssi::proto ssi::fs ssi::supervisor
       ssi::migration ssi::files_away)
set_source_files_properties(sandbox_blob.S PROPERTIES
  COMPILE_DEFINITIONS
    "SSI_SANDBOX_INIT=\"${CMAKE_CURRENT_BINARY_DIR}/sandbox_init\""
  OBJECT_DEPENDS ${CMAKE_CURRENT_BINARY_DIR}/sandbox_init)
add_dependencies(ssi_remote sandbox_init)
