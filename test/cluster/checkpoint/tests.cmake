ssi_test(random_moments_test LABEL cluster TIMEOUT 240
  SOURCES cluster/checkpoint/random_moments_test.cc
          cluster/checkpoint/batch_jobs.cc cluster/checkpoint/interrupted_run.cc
  DEPS ssi_test_support)
ssi_test(terminal_job_test LABEL cluster TIMEOUT 60 WAITS ALL_SAMPLE
  SOURCES cluster/checkpoint/terminal_job_test.cc cluster/signals/terminal.cc
  DEPS ssi_test_support util)
ssi_test(job_files_test LABEL cluster TIMEOUT 120 WAITS ALL_SAMPLE
  SOURCES cluster/checkpoint/files_test.cc
  DEPS ssi_test_support)
ssi_test(waiting_job_test LABEL cluster TIMEOUT 180 WAITS ALL_SAMPLE
  SOURCES cluster/checkpoint/waiting_job_test.cc
  DEPS ssi_test_support)
ssi_test(changed_world_test LABEL cluster TIMEOUT 180 WAITS ALL_SAMPLE
  SOURCES cluster/checkpoint/changed_world_test.cc
          cluster/checkpoint/changed_world.cc
          cluster/checkpoint/restarted_outputs_test.cc
  DEPS ssi_test_support)
foreach(test random_moments_test terminal_job_test job_files_test
             waiting_job_test changed_world_test)
  add_dependencies(${test} ssid ssirun ssictl)
endforeach()
ssi_test(full_connections_test LABEL cluster TIMEOUT 180 ALL_SAMPLE
  SOURCES cluster/checkpoint/full_connections_test.cc cluster/whole/whole_job.cc
  DEPS ssi_test_support)
add_dependencies(full_connections_test ssid ssirun ssictl)
