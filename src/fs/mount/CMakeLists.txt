# ALONE confines libfuse's high-level API to the one file that includes it.
ssi_library(fs_mount COLD
  SOURCES control_tree.cc file_host_client.cc file_calls.cc file_host.cc
          mount.cc mount_state.cc
  ALONE mount.cc
  DEPS ssi::base ssi::proto PkgConfig::fuse3)
