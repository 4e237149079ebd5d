add_library(before_main MODULE guests/before_main.cc)
set_target_properties(before_main PROPERTIES PREFIX ""
  LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/guests)
ssi_test(start_test LABEL cluster TIMEOUT 60 ALL_SAMPLE
  SOURCES cluster/start/start_test.cc cluster/start/nested_test.cc
          cluster/start/before_main_test.cc cluster/start/warnings_test.cc
          cluster/start/own_pids_test.cc
  DEPS ssi::base ssi_test_support)
add_dependencies(start_test before_main ssid ssirun ssictl)
