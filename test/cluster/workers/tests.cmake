ssi_test(workers_command_test LABEL cluster TIMEOUT 240 WAITS
  SOURCES cluster/workers/workers_command_test.cc
  DEPS ssi_test_support)
add_dependencies(workers_command_test ssid ssirun ssictl)
