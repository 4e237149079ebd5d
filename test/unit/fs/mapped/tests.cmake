ssi_test(mapped_files_test LABEL unit
  SOURCES unit/fs/mapped/mapped_files_test.cc
  DEPS ssi::fs_home ssi_test_support)
