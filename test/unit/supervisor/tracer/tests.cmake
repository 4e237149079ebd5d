ssi_test(trapped_calls_test LABEL unit
  SOURCES unit/supervisor/tracer/trapped_calls_test.cc
  DEPS ssi::tracer ssi_test_support)
