ssi_library(slurm_jobs COLD
  SOURCES job_view.cc slurm_client.cc
  DEPS ssi::base ssi::slurm ssi::workers)
