ssi_guest(mapped_changes)
ssi_guest(odd_processes)
ssi_guest(shared_locks)
ssi_guest(special_memory)
ssi_guest(write_order)
ssi_test(exact_test LABEL cluster TIMEOUT 200 ALL_SAMPLE
  SOURCES cluster/exact/file_order_test.cc cluster/exact/progress_test.cc
          cluster/exact/mapped_files_test.cc cluster/exact/own_state_test.cc
          cluster/exact/shared_names_test.cc cluster/exact/staged_run.cc
          cluster/exact/read_cache_test.cc
  DEPS ssi_test_support
  GUESTS mapped_changes odd_processes shared_locks special_memory write_order)
add_dependencies(exact_test ssid ssirun ssictl without)

ssi_guest(side_channels)
ssi_guest(side_channels_static STATIC SOURCE side_channels)
ssi_test(fences_test LABEL cluster TIMEOUT 200 ALL_SAMPLE
  SOURCES cluster/exact/fences_test.cc cluster/exact/staged_run.cc
  DEPS ssi_test_support
  GUESTS side_channels side_channels_static)
add_dependencies(fences_test ssid ssirun ssictl)
