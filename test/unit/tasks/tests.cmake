ssi_test(tasks_unit_test LABEL unit
  SOURCES unit/tasks/lease_test.cc unit/tasks/placement_test.cc
          unit/tasks/progress_test.cc unit/tasks/repeat_filter_test.cc
          unit/tasks/task_environment_test.cc unit/tasks/step_test.cc
          unit/tasks/failures_test.cc unit/tasks/notice_test.cc
          unit/tasks/apptainer_test.cc unit/tasks/save_schedule_test.cc
          unit/tasks/port_option_test.cc unit/tasks/line_warnings_test.cc
  DEPS ssi::task_commands ssi_test_support)
