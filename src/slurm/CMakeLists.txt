ssi_library(slurm COLD SOURCES find_command.cc options.cc sbatch_options.cc DEPS ssi::base)
