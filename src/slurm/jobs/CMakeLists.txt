ssi_library(slurm_jobs COLD
  SOURCES job_view.cc site_config.cc slurm_client.cc
  DEPS ssi::base ssi::slurm ssi::workers)
