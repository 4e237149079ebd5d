ssi_test(undo_log_test LABEL unit
  SOURCES unit/checkpoint/undo/extents_test.cc unit/checkpoint/undo/record_file_test.cc
          unit/checkpoint/undo/repeated_output_test.cc unit/checkpoint/undo/history_test.cc
          unit/checkpoint/undo/outside_effects_test.cc
  DEPS ssi::undo ssi_test_support)
