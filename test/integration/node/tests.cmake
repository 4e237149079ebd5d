ssi_test(check_test LABEL integration
  SOURCES integration/node/check_test.cc integration/node/check_rows_test.cc
          integration/node/long_check_test.cc
          integration/node/check_support.cc
  DEPS ssi::node ssi_test_support)
target_include_directories(check_test PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/integration/node)
ssi_test(load_test LABEL integration
  SOURCES integration/node/process_origin_test.cc
          integration/node/load_test.cc
  DEPS ssi::node ssi_test_support)
