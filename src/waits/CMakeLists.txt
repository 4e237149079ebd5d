ssi_library(waits
  SOURCES last_sleep.cc restarted_call.cc timeouts.cc
  DEPS ssi::base ssi::process ssi::supervisor)
