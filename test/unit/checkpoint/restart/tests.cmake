ssi_test(restart_unit_test LABEL unit
  SOURCES unit/checkpoint/restart/job_directory_test.cc unit/checkpoint/restart/plan_restart_test.cc
  DEPS ssi::restart ssi_test_support)
