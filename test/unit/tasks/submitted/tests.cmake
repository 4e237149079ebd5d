ssi_test(submitted_unit_test LABEL unit
  SOURCES unit/tasks/submitted/submission_test.cc unit/tasks/submitted/ledger_test.cc
          unit/tasks/submitted/end_plan_test.cc unit/tasks/submitted/sbatch_call_test.cc
          unit/tasks/submitted/time_limits_test.cc unit/tasks/submitted/stored_record_test.cc
  DEPS ssi::submitted ssi_test_support)
