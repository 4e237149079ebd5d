ssi_test(pre_copy_test LABEL integration TIMEOUT 180
  SOURCES integration/migration/memory/pre_copy_test.cc unit/proto/support.cc
  DEPS ssi::checkpoint ssi_test_support)
