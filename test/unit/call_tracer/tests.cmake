ssi_test(trapped_calls_test LABEL unit
  SOURCES unit/call_tracer/trapped_calls_test.cc
  DEPS ssi::call_tracer ssi_test_support)
