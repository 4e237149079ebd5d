ssi_guest(consistency SOURCE consistency/main)
target_sources(guest_consistency PRIVATE
  guests/consistency/channels.cc guests/consistency/descriptors.cc
  guests/consistency/memory.cc guests/consistency/model.cc
  guests/consistency/names.cc guests/consistency/rendezvous.cc)
ssi_test(consistency_test LABEL cluster TIMEOUT 1800
  SOURCES cluster/consistency/consistency_test.cc cluster/consistency/seed_plan.cc
          cluster/consistency/seed_runner.cc
  DEPS ssi_test_support ssi::proto
  GUESTS consistency)
add_dependencies(consistency_test ssid ssirun ssictl)
