ssi_test(width_test LABEL unit SOURCES unit/wide/width_test.cc DEPS ssi::wide)
