ssi_test(deputy_unit_test LABEL unit
  SOURCES unit/deputy/clock_wait_test.cc unit/deputy/history_test.cc
          unit/deputy/placement_machine_test.cc unit/deputy/usage_test.cc
  DEPS ssi::deputy ssi_test_support)
