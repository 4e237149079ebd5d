ssi_test(queue_unit_test LABEL unit
  SOURCES unit/tasks/queue/submission_test.cc unit/tasks/queue/ledger_test.cc
          unit/tasks/queue/end_plan_test.cc unit/tasks/queue/sbatch_call_test.cc
          unit/tasks/queue/time_limits_test.cc
  DEPS ssi::queue ssi_test_support)
