ssi_test(queue_unit_test LABEL unit
  SOURCES unit/tasks/queue/submission_test.cc
  DEPS ssi::queue ssi_test_support)
