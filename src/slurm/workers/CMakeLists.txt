ssi_messages(pool_messages pool.proto)

ssi_library(workers COLD
  SOURCES batch_system.cc command.cc demand.cc describe.cc future_workers.cc
          job_script.cc pbs.cc policy.cc pool.cc pool_file.cc pool_runner.cc
          query_schedule.cc slurm.cc slurm_options.cc
          worker_directory.cc
  DEPS ssi::base ssi::process ssi::proto ssi::pool_messages ssi::slurm)
