ssi_test(eviction_test LABEL cluster TIMEOUT 120
  SOURCES cluster/eviction/eviction_test.cc
  DEPS ssi_test_support)
add_dependencies(eviction_test ssid ssirun ssictl)
