ssi_test(pool_runner_test LABEL integration
  SOURCES integration/slurm/workers/pool_runner_test.cc
  DEPS ssi_test_support ssi::workers)
