ssi_test(files_unit_test LABEL unit TIMEOUT 180
  SOURCES unit/fs/both_halves_test.cc unit/fs/file_table_test.cc
          unit/fs/async_writer_test.cc unit/fs/rig.cc
          unit/fs/home_cache_test.cc
          unit/fs/served_file_test.cc unit/fs/syscall_patcher_test.cc
          unit/fs/unwind_test.cc unit/fs/file_route_test.cc unit/fs/access_order_test.cc
  DEPS ssi::fs_away ssi::fs_home ssi_test_support)
