ssi_test(batch_unit_test LABEL unit HAS_LONG
  SOURCES unit/batch/failed_lines_test.cc unit/batch/line_source_test.cc
          unit/batch/queue_test.cc unit/batch/script_test.cc
          unit/batch/executor_test.cc unit/batch/journal_test.cc
          unit/batch/locked_file_test.cc unit/batch/task_syntax_test.cc
  DEPS ssi::batch ssi_test_support)
