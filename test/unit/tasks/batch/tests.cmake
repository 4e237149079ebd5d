ssi_test(batch_unit_test LABEL unit HAS_LONG
  SOURCES unit/tasks/batch/failed_lines_test.cc unit/tasks/batch/line_source_test.cc
          unit/tasks/batch/queue_test.cc unit/tasks/batch/script_test.cc
          unit/tasks/batch/executor_test.cc unit/tasks/batch/journal_test.cc
          unit/tasks/batch/locked_file_test.cc unit/tasks/batch/task_syntax_test.cc
  DEPS ssi::batch ssi_test_support)
