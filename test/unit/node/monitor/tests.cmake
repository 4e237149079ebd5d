ssi_test(monitor_unit_test LABEL unit
  SOURCES unit/node/monitor/keys_test.cc unit/node/monitor/screen_test.cc
          unit/node/monitor/text_test.cc
  DEPS ssi::monitor ssi_test_support)
