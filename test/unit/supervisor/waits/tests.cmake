ssi_test(timeouts_test LABEL unit
  SOURCES unit/supervisor/waits/restarted_call_test.cc unit/supervisor/waits/timeouts_test.cc
  DEPS ssi::waits)
