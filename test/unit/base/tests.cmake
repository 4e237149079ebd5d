ssi_test(files_test LABEL unit
  SOURCES unit/base/paths_test.cc unit/base/state_dirs_test.cc
          unit/base/text_lines_test.cc unit/base/wording_test.cc
          unit/base/fd_reserve_test.cc unit/base/fiber_test.cc
          unit/base/owner_lease_test.cc unit/base/printable_test.cc
  DEPS ssi::process ssi_test_support)
