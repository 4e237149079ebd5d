ssi_test(slurm_test LABEL cluster TIMEOUT 300 WAITS
  SOURCES cluster/slurm/slurm_test.cc cluster/slurm/shapes_test.cc
          cluster/slurm/slurm.cc cluster/slurm/ssibatch_test.cc
  DEPS ssi_test_support)
ssi_test(node_file_test LABEL cluster TIMEOUT 120 WAITS ALL_SAMPLE
  SOURCES cluster/slurm/node_file_test.cc cluster/up/servers.cc
  DEPS ssi_test_support ssi::base)
ssi_test(ends_soon_test LABEL cluster TIMEOUT 60 ALL_SAMPLE
  SOURCES cluster/slurm/ends_soon_test.cc
  DEPS ssi_test_support)
foreach(test slurm_test node_file_test ends_soon_test)
  add_dependencies(${test} ssid ssirun ssictl)
endforeach()
