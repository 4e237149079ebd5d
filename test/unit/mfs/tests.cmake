ssi_test(mfs_unit_test LABEL unit
  SOURCES unit/mfs/control_tree_test.cc unit/mfs/file_calls_test.cc
  DEPS ssi::mfs)
