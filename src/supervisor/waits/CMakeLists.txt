ssi_library(waits
  SOURCES interrupted_calls.cc last_sleep.cc restarted_call.cc timeouts.cc
          transfer_trampoline.cc
          held_transfer.cc held_wait.cc traced_run.cc
  DEPS ssi::base ssi::process ssi::supervisor)
