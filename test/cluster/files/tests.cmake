ssi_test(lost_writes_test LABEL cluster TIMEOUT 100 ALL_SAMPLE
  SOURCES cluster/files/lost_writes_test.cc
  DEPS ssi_test_support)
add_dependencies(lost_writes_test ssid ssirun ssictl)
ssi_test(large_library_test LABEL cluster TIMEOUT 200 ALL_SAMPLE
  SOURCES cluster/files/large_library_test.cc
  DEPS ssi_test_support ssi::base)
add_dependencies(large_library_test ssid ssirun ssictl)
ssi_test(slow_files_test LABEL cluster TIMEOUT 100 ALL_SAMPLE
  SOURCES cluster/files/slow_files_test.cc
          cluster/files/opens_test.cc
  DEPS ssi_test_support ssi::proto)
add_dependencies(slow_files_test ssid ssirun ssictl)
