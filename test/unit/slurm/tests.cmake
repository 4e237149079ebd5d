ssi_test(slurm_options_test LABEL unit
  SOURCES unit/slurm/sbatch_options_test.cc
  DEPS ssi::slurm)
