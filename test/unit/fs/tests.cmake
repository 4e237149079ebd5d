ssi_test(same_file_test LABEL unit
  SOURCES unit/fs/beneath_test.cc unit/fs/mounts_test.cc
          unit/fs/same_file_test.cc
          unit/fs/shared_directories_test.cc
  DEPS ssi::fs ssi_test_support)
