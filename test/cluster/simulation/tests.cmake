ssi_test(simulation_test LABEL cluster TIMEOUT 1800
  SOURCES cluster/simulation/large_test.cc
  DEPS ssi::simulation)
