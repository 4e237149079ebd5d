ssi_test(stand_in_unit_test LABEL unit
  SOURCES unit/stand_in/mapped_files_test.cc
  DEPS ssi::stand_in ssi_test_support)
