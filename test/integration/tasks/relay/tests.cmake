ssi_test(task_relay_test LABEL integration HAS_LONG
  SOURCES integration/tasks/relay/task_relay_test.cc
          integration/tasks/relay/task_zero_test.cc
          integration/tasks/relay/task_memory_test.cc
          integration/tasks/relay/task_programs_test.cc
          integration/tasks/relay/task_files_test.cc
          integration/tasks/relay/task_connections_test.cc
          integration/tasks/relay/task_locks_test.cc
  DEPS ssi::tasks ssi_test_support)
