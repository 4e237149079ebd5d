ssi_library(migration
  SOURCES actions.cc bulk_link.cc bulk_task.cc compatibility.cc events.cc
          home_machine.cc image_stream.cc image_wire.cc messages.cc move_wire.cc
          migration_driver.cc bulk_client.cc memory_ownership.cc
          source_machine.cc target_machine.cc transitions.cc
  ALONE compatibility.cc
  DEPS ssi::base ssi::process ssi::proto ssi::memory PkgConfig::libxxhash)
