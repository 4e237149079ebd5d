ssi_test(file_inquiry_test LABEL integration
  SOURCES integration/fs/file_inquiry_test.cc
          integration/fs/late_directory.cc
          integration/fs/marker_files_test.cc
          integration/fs/mount_directories_test.cc
          integration/fs/served_files_test.cc
          integration/fs/two_nodes.cc
  DEPS ssi::fs_shared ssi_test_support)
