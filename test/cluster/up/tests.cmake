ssi_test(cluster_up_test LABEL cluster TIMEOUT 120 ALL_SAMPLE
  SOURCES cluster/up/up_test.cc cluster/up/no_locks_test.cc
          cluster/up/servers.cc
  DEPS ssi_test_support ssi::base)
add_dependencies(cluster_up_test ssid ssirun ssictl)
