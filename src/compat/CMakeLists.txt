ssi_library(compat COLD SOURCES mosix.cc mosrun.cc DEPS ssi::base)
