ssi_test(home_calls_unit_test LABEL unit
  SOURCES unit/deputy/calls/call_descriptor_test.cc
          unit/deputy/calls/call_server_test.cc
          unit/deputy/calls/child_usage_test.cc
          unit/deputy/calls/cpu_timer_deadlines_test.cc
          unit/deputy/calls/fake_stand_in.cc
          unit/deputy/calls/home_signals_test.cc
          unit/deputy/calls/waiter_test.cc
  DEPS ssi::deputy_calls ssi_test_support)
# With the other end of their calls.
ssi_test(forwarded_calls_test LABEL unit
  SOURCES unit/deputy/calls/both_ends_test.cc
          unit/deputy/calls/execution_test.cc unit/deputy/calls/fake_stand_in.cc
  DEPS ssi::deputy_calls ssi::remote)
