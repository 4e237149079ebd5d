ssi_library(process
  SOURCES added_cpu_time.cc agent_code.S agent_site.cc agent_window.cc
          auxiliary_vector.cc call_runner.cc capture.cc cpu_clocks.cc
          cpu_offsets.cc cpu_numbers.cc libc_symbols.cc
          cpu_clocks_code.S cpu_features.cc cpu_table.cc cpu_time.cc
          cpu_timers.cc cpuid_trap.cc descriptions.cc devices.cc
          extended_state.cc file_kind.cc file_rights.cc
          foreign_state.cc injector.cc leave_vdso.cc linker_save_area.cc
          linker_save_mask.cc cpuid_sites.cc instruction_length.cc
          memory.cc large_areas.cc retained_pages.cc pre_copy_rounds.cc staging_area.cc
          memory_runs.cc
          memory_text.cc own_file.cc page_reader.cc page_scan.cc page_writer.cc
          peak_rss.cc pidfd_target.cc private_memory.cc rebuild.cc registers.cc
          sched_time.cc signal_order.cc signal_queues.cc signal_state.cc socket_state.cc
          stat_fields.cc status_text.cc stop_again.cc stop_storm.cc
          thread_call.cc threads.cc remote_access.cc tracee.cc trap_action.cc vdso.cc vmas.cc
          usage_calls.cc usage_calls_code.S
          wait_status.cc untracked_writes.cc dirty_page_tracker.cc abort_sequence.cc
  DEPS ssi::base)
