ssi_messages(site_messages site.proto)

ssi_library(site COLD
  SOURCES check_job.cc findings.cc node_probes.cc scratch_advice.cc
  DEPS ssi::site_messages ssi::tasks ssi::up)
