ssi_test(web_server_test LABEL integration
  SOURCES integration/node/web/connections_test.cc integration/node/web/server_test.cc
          integration/node/web/client.cc
  DEPS ssi::web ssi_test_support)
target_include_directories(web_server_test PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/integration/node/web)
