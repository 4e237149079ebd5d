ssi_test(undo_log_test LABEL unit
  SOURCES unit/undo/extents_test.cc unit/undo/record_file_test.cc
          unit/undo/repeated_output_test.cc unit/undo/history_test.cc
  DEPS ssi::undo ssi_test_support)
