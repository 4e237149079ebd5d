ssi_test(job_slots_test LABEL cluster TIMEOUT 120 ALONE ALL_SAMPLE
  SOURCES cluster/balance/job_slots_test.cc
  DEPS ssi::node ssi_test_support)
add_dependencies(job_slots_test ssid ssirun ssictl)
ssi_test(balance_test LABEL cluster TIMEOUT 700 ALONE
  SOURCES cluster/balance/balance_test.cc cluster/balance/exec_placement_test.cc
          cluster/balance/loops.cc
          cluster/balance/cpu_pressure.cc cluster/balance/resources_test.cc
          cluster/balance/slow_link_test.cc
  DEPS ssi_test_support)
add_dependencies(balance_test ssid ssirun ssictl)
target_include_directories(balance_test PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/cluster/balance)
