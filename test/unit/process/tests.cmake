ssi_test(process_unit_test LABEL unit
  SOURCES unit/process/auxiliary_vector_test.cc
          unit/process/cpu_features_test.cc unit/process/cpu_timers_test.cc
          unit/process/cpus.cc unit/process/extended_state_test.cc
          unit/process/file_credentials_test.cc
          unit/process/linker_save_area_test.cc
          unit/process/memory_runs_test.cc
          unit/process/memory_text_test.cc
          unit/process/thread_call_test.cc unit/process/remote_access_test.cc
          unit/process/processes_test.cc
  DEPS ssi::process)
