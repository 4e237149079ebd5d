ssi_test(web_page_test LABEL cluster TIMEOUT 90
  SOURCES cluster/web/web_page_test.cc
  DEPS ssi_test_support)
add_dependencies(web_page_test ssid ssirun ssictl)
ssi_test(move_lines_test LABEL cluster TIMEOUT 60 ALONE ALL_SAMPLE
  SOURCES cluster/web/move_lines_test.cc
  DEPS ssi_test_support)
add_dependencies(move_lines_test ssid ssirun ssictl)
