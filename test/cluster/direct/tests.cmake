ssi_test(direct_tasks_test LABEL cluster TIMEOUT 600
  SOURCES cluster/direct/direct_tasks_test.cc
  DEPS ssi_test_support)
ssi_discover(direct_tasks_test cluster 600 SPEC "[sample-alone]" ALONE TRUE)
ssi_discover(direct_tasks_test long 600 SPEC "[alone]" ALONE TRUE)
add_dependencies(direct_tasks_test ssid ssirun ssictl)
