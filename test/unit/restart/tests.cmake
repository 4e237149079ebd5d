ssi_test(restart_unit_test LABEL unit
  SOURCES unit/restart/job_directory_test.cc unit/restart/plan_restart_test.cc
  DEPS ssi::restart ssi_test_support)
