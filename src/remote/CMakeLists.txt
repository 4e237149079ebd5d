# The init of the sandbox: freestanding, never sanitized, embedded below.
add_executable(sandbox_init sandbox/sandbox_init.cc ../process/tracing/agent_code.S)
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
  SOURCES calls/accepted_signals.cc admission.cc calls/away_calls.cc
          calls/away_cpu_time.cc calls/away_memory.cc calls/away_own.cc
          calls/away_plain.cc away_process.cc calls/away_realtime.cc
          calls/away_signals.cc calls/away_waits.cc body/body.cc
          body/body_capture.cc body/body_files.cc body/body_threads.cc
          guest/call_listener.cc remote_job.cc body/vdso_proxy.cc
          sandbox/cpu_share.cc guest/exec_arguments.cc calls/forwarder.cc
          guest/guest.cc guest/guest_adapted.cc guest/guest_capture.cc
          guest/guest_files.cc guest/guest_lifecycle.cc guest_source.cc
          guest/guest_stops.cc guest_supervisor.cc guest_target.cc
          guest/guest_task.cc guest/guest_tasks.cc guest/guest_thread.cc
          guest/guest_mappings.cc guest/guest_memory.cc guest/faulting_access.cc
          memory/shared_mappings.cc memory/remote_job_memory.cc
          memory/process_vm_copy.cc body/cpuid_patches.cc guest/guest_usage.cc
          body/hidden_faults.cc missing_feature.cc sandbox/landlock.cc
          bulk_link_table.cc guest/own_files.cc remote_process.cc
          body/robust_locks.cc sandbox/sandbox.cc sandbox/sandbox_blob.S
          sandbox/sandbox_kind.cc sandbox/sandbox_start.cc
          sandbox/shared_sandbox.cc calls/sleeper.cc guest/traced_guest.cc
          sandbox/watchdog.cc
  ALONE guest_supervisor.cc
  DEPS ssi::base ssi::process ssi::proto ssi::fs_shared ssi::supervisor
       ssi::migration ssi::fs_away ssi::waits)
set_source_files_properties(sandbox/sandbox_blob.S PROPERTIES
  COMPILE_DEFINITIONS
    "SSI_SANDBOX_INIT=\"${CMAKE_CURRENT_BINARY_DIR}/sandbox_init\""
  OBJECT_DEPENDS ${CMAKE_CURRENT_BINARY_DIR}/sandbox_init)
add_dependencies(ssi_remote sandbox_init)
