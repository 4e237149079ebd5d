ssi_test(crowd_test LABEL cluster TIMEOUT 400 ALONE
  SOURCES cluster/crowd/crowd_test.cc
  DEPS ssi_test_support)
add_dependencies(crowd_test ssid ssirun ssictl)
