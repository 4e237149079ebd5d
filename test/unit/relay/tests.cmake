ssi_test(relay_unit_test LABEL unit
  SOURCES unit/relay/stream_log_test.cc unit/relay/outputs_test.cc
  DEPS ssi::relay ssi_test_support)

ssi_test(task_relay_test LABEL integration HAS_LONG
  SOURCES integration/relay/task_relay_test.cc
          integration/relay/task_zero_test.cc
          integration/relay/task_memory_test.cc
          integration/relay/task_programs_test.cc
  DEPS ssi::relay ssi_test_support)
