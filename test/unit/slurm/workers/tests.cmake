ssi_test(workers_test LABEL unit
  SOURCES unit/slurm/workers/demand_meter_test.cc unit/slurm/workers/month_test.cc
          unit/slurm/workers/policy_test.cc unit/slurm/workers/pool_file_test.cc
  DEPS ssi::node ssi::workers)
