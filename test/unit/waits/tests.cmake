ssi_test(timeouts_test LABEL unit
  SOURCES unit/waits/restarted_call_test.cc unit/waits/timeouts_test.cc
  DEPS ssi::waits)
