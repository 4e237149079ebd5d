ssi_test(same_file_test LABEL unit
  SOURCES unit/fs/shared/beneath_test.cc unit/fs/shared/mounts_test.cc
          unit/fs/shared/same_file_test.cc
          unit/fs/shared/shared_directories_test.cc
  DEPS ssi::fs_shared ssi_test_support)
