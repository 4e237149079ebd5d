ssi_test(monitor_test LABEL cluster TIMEOUT 120
  SOURCES cluster/monitor/monitor_test.cc cluster/signals/terminal.cc
  DEPS ssi_test_support util)
add_dependencies(monitor_test ssid ssirun ssictl)
