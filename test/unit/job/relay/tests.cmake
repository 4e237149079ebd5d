ssi_test(relay_unit_test LABEL unit
  SOURCES unit/job/relay/stream_log_test.cc unit/job/relay/outputs_test.cc
  DEPS ssi::relay ssi_test_support)
