ssi_library(slurm COLD
  SOURCES fields.cc find_command.cc options.cc sbatch_options.cc site_rules.cc
  DEPS ssi::base)
