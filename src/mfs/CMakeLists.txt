# ALONE confines libfuse's high-level API to the one file that includes it.
ssi_library(mfs COLD
  SOURCES control_tree.cc far_files.cc file_calls.cc file_host.cc mount.cc mounted.cc
  ALONE mount.cc
  DEPS ssi::base ssi::proto ssi::node PkgConfig::fuse3)
