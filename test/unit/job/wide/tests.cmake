ssi_test(width_test LABEL unit SOURCES unit/job/wide/width_test.cc DEPS ssi::wide)
