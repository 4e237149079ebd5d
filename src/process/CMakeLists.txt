ssi_library(process
  SOURCES capture.cc libc_symbols.cc rebuild.cc cpu/cpu_features.cc
          cpu/cpu_numbers.cc cpu/cpu_table.cc cpu/cpuid_sites.cc
          cpu/cpuid_trap.cc cpu/extended_state.cc cpu/foreign_state.cc
          cpu/instruction_length.cc cpu/linker_save_area.cc
          cpu/linker_save_mask.cc descriptors/devices.cc
          descriptors/file_descriptions.cc descriptors/file_kind.cc
          descriptors/pidfd_target.cc descriptors/socket_state.cc
          memory/large_areas.cc memory/memory.cc memory/memory_runs.cc
          memory/page_scan.cc memory/untracked_writes.cc memory/vmas.cc
          procfs/auxiliary_vector.cc procfs/cgroup_limits.cc procfs/fd_info.cc
          procfs/file_credentials.cc procfs/memory_text.cc procfs/own_file.cc
          procfs/peak_rss.cc procfs/private_memory.cc procfs/proc_files.cc
          procfs/program.cc
          procfs/sched_time.cc procfs/stat_fields.cc procfs/status_text.cc
          procfs/thread_call.cc procfs/threads.cc signals/signal_order.cc
          signals/signal_queues.cc signals/signal_state.cc
          time/added_cpu_time.cc time/cpu_clocks.cc time/cpu_clocks_code.S
          time/cpu_offsets.cc time/cpu_time.cc time/cpu_timers.cc
          time/leave_vdso.cc time/usage_calls.cc time/usage_calls_code.S
          time/vdso.cc tracing/abort_rseq.cc tracing/agent_code.S
          tracing/agent_site.cc tracing/agent_window.cc tracing/call_runner.cc
          tracing/injector.cc tracing/registers.cc tracing/remote_access.cc
          cpu/vector_registers.cc
          tracing/signal_requeue.cc tracing/stop_storm.cc tracing/tracee.cc
          tracing/shared_tracer.cc memory/shared_vmas.cc relay_queries.cc
          descriptors/copy_fd.cc tracing/stepped_calls.cc
          tracing/child_events.cc tracing/trap_action.cc tracing/wait_status.cc
          procfs/process_handle.cc owner_lease.cc
          procfs/processes.cc lease_keeper.cc
  DEPS ssi::base)
