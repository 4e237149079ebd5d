ssi_test(job_unit_test LABEL unit
  SOURCES unit/job/front_signals_test.cc
          unit/job/job_link_test.cc
          unit/job/eligible_nodes_test.cc unit/job/outer_job_test.cc
  DEPS ssi::job ssi_test_support)
add_dependencies(job_unit_test ssi-job)
