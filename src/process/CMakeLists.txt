ssi_library(process
  SOURCES time/added_cpu_time.cc tracing/agent_code.S tracing/agent_site.cc tracing/agent_window.cc
          procfs/auxiliary_vector.cc tracing/call_runner.cc capture.cc time/cpu_clocks.cc
          time/cpu_offsets.cc cpu/cpu_numbers.cc libc_symbols.cc
          time/cpu_clocks_code.S cpu/cpu_features.cc cpu/cpu_table.cc time/cpu_time.cc
          time/cpu_timers.cc cpu/cpuid_trap.cc descriptors/file_descriptions.cc descriptors/devices.cc
          cpu/extended_state.cc descriptors/file_kind.cc procfs/file_credentials.cc
          cpu/foreign_state.cc tracing/injector.cc time/leave_vdso.cc cpu/linker_save_area.cc
          cpu/linker_save_mask.cc cpu/cpuid_sites.cc cpu/instruction_length.cc
          memory/memory.cc memory/large_areas.cc memory/retained_pages.cc memory/pre_copy_rounds.cc memory/staging_area.cc
          memory/memory_runs.cc
          procfs/memory_text.cc procfs/own_file.cc memory/page_reader.cc memory/page_scan.cc memory/page_writer.cc
          procfs/peak_rss.cc descriptors/pidfd_target.cc procfs/private_memory.cc rebuild.cc tracing/registers.cc
          procfs/sched_time.cc signals/signal_order.cc signals/signal_queues.cc signals/signal_state.cc descriptors/socket_state.cc
          procfs/stat_fields.cc procfs/status_text.cc tracing/signal_requeue.cc tracing/stop_storm.cc
          procfs/thread_call.cc procfs/threads.cc tracing/remote_access.cc tracing/tracee.cc tracing/trap_action.cc time/vdso.cc memory/vmas.cc
          time/usage_calls.cc time/usage_calls_code.S
          tracing/wait_status.cc memory/untracked_writes.cc memory/dirty_page_tracker.cc tracing/abort_rseq.cc
  DEPS ssi::base)
