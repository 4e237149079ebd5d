ssi_test(home_calls_unit_test LABEL unit
  SOURCES unit/home_calls/call_descriptor_test.cc
          unit/home_calls/call_server_test.cc
          unit/home_calls/child_usage_test.cc
          unit/home_calls/cpu_timer_deadlines_test.cc
          unit/home_calls/fake_stand_in.cc
          unit/home_calls/home_signals_test.cc
          unit/home_calls/waiter_test.cc
  DEPS ssi::home_calls ssi_test_support)
# With the other end of their calls.
ssi_test(forwarded_calls_test LABEL unit
  SOURCES unit/home_calls/both_ends_test.cc
          unit/home_calls/execution_test.cc unit/home_calls/fake_stand_in.cc
  DEPS ssi::home_calls ssi::remote)
