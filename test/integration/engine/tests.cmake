ssi_guest(checksum)
ssi_guest(checksum_static STATIC SOURCE checksum)
ssi_test(engine_test LABEL integration
  SOURCES integration/engine/file_server_test.cc
          integration/engine/landlock_test.cc
          integration/engine/movable_test.cc
          integration/engine/round_trip_test.cc
          integration/engine/signal_origins_test.cc
  DEPS ssi::deputy ssi::remote ssi_test_support
  GUESTS checksum checksum_static)
ssi_test(freeze_test LABEL integration
  SOURCES integration/engine/freeze_test.cc
  DEPS ssi::checkpoint ssi::deputy ssi_test_support)
