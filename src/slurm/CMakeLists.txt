add_subdirectory(workers)

ssi_library(slurm COLD
  SOURCES options.cc sbatch_options.cc workers/batch_system.cc
          workers/command.cc workers/demand.cc workers/describe.cc
          workers/future_workers.cc workers/job_script.cc workers/pbs.cc
          workers/policy.cc workers/pool.cc workers/pool_file.cc
          workers/pool_runner.cc workers/query_schedule.cc workers/slurm.cc
          workers/slurm_options.cc workers/standby.cc
          workers/worker_directory.cc
  DEPS ssi::base ssi::process ssi::proto ssi::pool_messages)
