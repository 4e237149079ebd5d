ssi_test(placement_test LABEL cluster TIMEOUT 300
  SOURCES cluster/placement/placement_test.cc
  DEPS ssi_test_support)
add_dependencies(placement_test ssid ssirun ssictl)
