ssi_test(remote_unit_test LABEL unit
  SOURCES unit/remote/accepted_signals_test.cc unit/remote/away_signals_test.cc
          unit/remote/forwarder_test.cc unit/remote/guest_thread_test.cc
          unit/remote/home_contact_test.cc unit/remote/lifecycle_machine_test.cc
          unit/remote/memory_poll_interval_test.cc unit/remote/sleeper_test.cc
  DEPS ssi::remote ssi_test_support)
