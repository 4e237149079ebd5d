ssi_test(direct_tasks_test LABEL cluster TIMEOUT 600
  SOURCES cluster/direct/direct_tasks_test.cc
  DEPS ssi_test_support)
add_dependencies(direct_tasks_test ssid ssirun ssictl ssimon)
