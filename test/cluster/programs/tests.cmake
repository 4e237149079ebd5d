ssi_guest(openmp OPENMP)
ssi_test(programs_test LABEL cluster TIMEOUT 300 LONG_ALONE
  SOURCES cluster/programs/programs_test.cc
          cluster/programs/ipc_test.cc cluster/programs/own_memory_test.cc
          cluster/programs/sockets_test.cc cluster/programs/threads_test.cc
  DEPS ssi_test_support
  GUESTS openmp)
add_dependencies(programs_test ssid ssirun ssictl)
foreach(waits perl* python3* gzip*)
  ssi_test_older_kernel(programs_test long 300 SPEC ${waits} ALONE)
endforeach()
# Real programs, away and hopping, where node 2 has no namespaces.
ssi_discover(programs_test long 300 SPEC "python3*,perl*,gzip*,xz*,bash*" ALONE TRUE
             PREFIX "programs_test without namespaces."
             ENVIRONMENT SSI_LOCAL_PROBE=n2:-user_namespace)
ssi_test(file_programs_test LABEL cluster TIMEOUT 300 LONG_ALONE
  SOURCES cluster/programs/files_test.cc cluster/programs/screen_test.cc
          cluster/signals/terminal.cc
  DEPS ssi_test_support util)
add_dependencies(file_programs_test ssid ssirun ssictl)
ssi_test(data_test LABEL cluster TIMEOUT 600 LONG_ALONE
  SOURCES cluster/programs/data_test.cc
  DEPS ssi_test_support)
add_dependencies(data_test ssid ssirun ssictl)
ssi_test(suites_test LABEL cluster TIMEOUT 300
  SOURCES cluster/programs/suites_test.cc
  DEPS ssi_test_support)
add_dependencies(suites_test ssid ssirun ssictl)
add_library(private_maps MODULE guests/private_maps.cc)
set_target_properties(private_maps PROPERTIES PREFIX ""
  LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/guests)
ssi_test(stress_test LABEL cluster TIMEOUT 300 PROCESSORS 2
  SOURCES cluster/programs/stress_test.cc
  DEPS ssi_test_support)
add_dependencies(stress_test private_maps ssid ssirun ssictl)
ssi_test(servers_test LABEL cluster TIMEOUT 300 PROCESSORS 2
  SOURCES cluster/programs/servers_test.cc
  DEPS ssi_test_support)
add_dependencies(servers_test ssid ssirun ssictl)
