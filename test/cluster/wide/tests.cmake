# Its nodes share one CPU, so a busy machine starves them.
ssi_test(wide_test LABEL cluster TIMEOUT 240 PROCESSORS 3
  SOURCES cluster/wide/wide_test.cc
  DEPS ssi_test_support)
add_dependencies(wide_test ssid ssirun ssictl)
