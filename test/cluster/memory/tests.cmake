ssi_guest(shared_litmus)
ssi_guest(shared_touches)
ssi_guest(shared_vectors)
ssi_test(shared_memory_test LABEL cluster TIMEOUT 300
  SOURCES cluster/memory/shared_memory_test.cc
          cluster/memory/ownership_transfer_test.cc
          cluster/memory/visits_test.cc
          cluster/memory/sharing_programs_test.cc cluster/signals/subject.cc
          cluster/channel/proxy.cc cluster/channel/behind_proxy.cc
  DEPS ssi_test_support ssi::proto
  GUESTS shared_litmus shared_touches shared_vectors)
ssi_discover(shared_memory_test long 300 SPEC "[alone]" ALONE TRUE)
add_dependencies(shared_memory_test ssid ssirun ssictl)
