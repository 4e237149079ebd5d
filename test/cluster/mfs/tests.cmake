ssi_test(mfs_test LABEL cluster TIMEOUT 200
  SOURCES cluster/mfs/mount_test.cc cluster/mfs/own_files_test.cc
  DEPS ssi_test_support ssi::proto GUESTS file_steps)
add_dependencies(mfs_test ssid ssirun ssictl)
