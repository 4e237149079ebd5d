ssi_guest(data_race)
target_compile_options(guest_data_race PRIVATE -fsanitize=thread)
target_link_options(guest_data_race PRIVATE -fsanitize=thread)

ssi_test(runtimes_test LABEL cluster TIMEOUT 180
  SOURCES cluster/runtimes/runtimes_test.cc
  DEPS ssi_test_support GUESTS data_race io_ring)
add_dependencies(runtimes_test ssid ssirun ssictl)
