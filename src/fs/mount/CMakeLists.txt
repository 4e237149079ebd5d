# ALONE confines libfuse's API to the one file that includes it.
ssi_library(fs_mount COLD
  SOURCES control_tree.cc file_host_client.cc file_calls.cc file_host.cc forwarded_locks.cc
          inode_table.cc lock_calls.cc mount.cc mount_calls.cc mount_state.cc open_file.cc
          range_locks.cc same_at_home.cc served_files.cc wait_reporter.cc
  ALONE mount.cc
  DEPS ssi::base ssi::fs_shared ssi::process ssi::proto PkgConfig::fuse3)
