ssi_test(mfs_unit_test LABEL unit
  SOURCES unit/fs/mount/control_tree_test.cc unit/fs/mount/file_calls_test.cc
          unit/fs/mount/file_origin_test.cc unit/fs/mount/open_file_test.cc
          unit/fs/mount/range_locks_test.cc
  DEPS ssi::fs_mount)
