ssi_test(wide_test LABEL cluster TIMEOUT 240
  SOURCES cluster/wide/wide_test.cc
  DEPS ssi_test_support)
add_dependencies(wide_test ssid ssirun ssictl)
