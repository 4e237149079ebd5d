ssi_test(workers_test LABEL unit
  SOURCES unit/workers/demand_meter_test.cc unit/workers/month_test.cc
          unit/workers/policy_test.cc unit/workers/pool_file_test.cc
  DEPS ssi::node ssi::workers)
