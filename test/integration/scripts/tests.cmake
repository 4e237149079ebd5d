add_test(NAME runner_test
  COMMAND run_case python3 ${CMAKE_CURRENT_LIST_DIR}/runner_test.py
          ${PROJECT_SOURCE_DIR}/scripts $<TARGET_FILE:run_case>)
set_tests_properties(runner_test PROPERTIES LABELS integration TIMEOUT 180)
