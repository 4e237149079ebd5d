ssi_test(batch_test LABEL cluster TIMEOUT 60 ALL_SAMPLE
  SOURCES cluster/batch/batch_test.cc cluster/batch/lasting_test.cc
  DEPS ssi_test_support)
add_dependencies(batch_test ssid ssirun ssictl)
