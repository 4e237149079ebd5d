ssi_test(whole_moves_test LABEL cluster TIMEOUT 600
  SOURCES cluster/whole/moves_test.cc cluster/whole/whole_job.cc
          cluster/checkpoint/batch_jobs.cc cluster/checkpoint/interrupted_run.cc
  DEPS ssi_test_support)
ssi_test(whole_streams_test LABEL cluster TIMEOUT 120 ALL_SAMPLE
  SOURCES cluster/whole/streams_test.cc cluster/whole/whole_job.cc
          cluster/signals/terminal.cc
  DEPS ssi_test_support util)
ssi_test(whole_balance_test LABEL cluster TIMEOUT 180 ALONE ALL_SAMPLE
  SOURCES cluster/whole/balance_test.cc cluster/whole/whole_job.cc
  DEPS ssi_test_support)
ssi_test(whole_faults_test LABEL cluster TIMEOUT 180 ALL_SAMPLE
  SOURCES cluster/whole/faults_test.cc cluster/whole/whole_job.cc
          cluster/channel/behind_proxy.cc cluster/channel/proxy.cc
  DEPS ssi_test_support)
ssi_test(whole_state_test LABEL cluster TIMEOUT 180 ALL_SAMPLE
  SOURCES cluster/whole/state_test.cc cluster/whole/whole_job.cc
  DEPS ssi_test_support GUESTS moving_areas)
ssi_test(whole_locks_test LABEL cluster TIMEOUT 120
  SOURCES cluster/whole/locks_test.cc cluster/whole/whole_job.cc
  DEPS ssi_test_support)
foreach(test whole_balance_test whole_faults_test whole_locks_test
             whole_moves_test whole_state_test whole_streams_test)
  add_dependencies(${test} ssid ssirun ssictl)
endforeach()
