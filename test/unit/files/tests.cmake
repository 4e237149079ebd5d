ssi_test(files_unit_test LABEL unit TIMEOUT 180
  SOURCES unit/files/both_halves_test.cc unit/files/file_table_test.cc
          unit/files/async_writer_test.cc unit/files/rig.cc
          unit/files/home_cache_test.cc
          unit/files/served_file_test.cc unit/files/syscall_patcher_test.cc
          unit/files/unwind_test.cc unit/files/file_route_test.cc unit/files/access_order_test.cc
  DEPS ssi::files_away ssi::files_home ssi_test_support)
