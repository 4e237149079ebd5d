ssi_guest(file_changes STATIC SOURCE file_changes/main)
target_sources(guest_file_changes PRIVATE guests/file_changes/contents.cc
  guests/file_changes/names.cc guests/file_changes/state.cc)
ssi_test(random_rollback_test LABEL cluster TIMEOUT 1500 PROCESSORS 4
  SOURCES cluster/rollback/random_rollback_test.cc
  DEPS ssi_test_support
  GUESTS file_changes)
add_dependencies(random_rollback_test ssid ssirun ssictl)
ssi_test(rollback_cases_test LABEL cluster TIMEOUT 300 PROCESSORS 4
  SOURCES cluster/rollback/rollback_cases_test.cc
          cluster/rollback/writeback_test.cc
  DEPS ssi_test_support)
ssi_discover(rollback_cases_test cluster 300 SPEC "[sample-alone]" ALONE TRUE)
ssi_discover(rollback_cases_test long 300 SPEC "[alone]" ALONE TRUE)
add_dependencies(rollback_cases_test ssid ssirun ssictl)

ssi_guest(beside_timer STATIC)
ssi_test(traced_job_test LABEL cluster TIMEOUT 600
  SOURCES cluster/rollback/traced_job_test.cc
  DEPS ssi_test_support
  GUESTS beside_timer)
ssi_discover(traced_job_test long 600 SPEC "[alone]" ALONE TRUE)
add_dependencies(traced_job_test ssid ssirun ssictl guests)
