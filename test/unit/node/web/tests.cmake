ssi_test(web_unit_test LABEL unit
  SOURCES unit/node/web/access_test.cc unit/node/web/actions_test.cc
          unit/node/web/metrics_test.cc unit/node/web/page_test.cc unit/node/web/past_test.cc
  DEPS ssi::web ssi_test_support)
