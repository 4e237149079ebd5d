ssi_library(slurm COLD SOURCES options.cc sbatch_options.cc DEPS ssi::base)
