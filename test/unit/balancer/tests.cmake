ssi_test(balancer_test LABEL unit HAS_LONG
  SOURCES unit/balancer/costs_test.cc unit/balancer/departures_test.cc
          unit/balancer/cpu_credit_test.cc unit/balancer/data_affinity_test.cc
          unit/balancer/call_rates_test.cc unit/balancer/history_test.cc
          unit/balancer/hosting_test.cc
          unit/balancer/load_board_test.cc unit/balancer/membership_test.cc
          unit/balancer/policy_test.cc unit/balancer/program_stats_test.cc
          unit/balancer/schedules_test.cc unit/balancer/decide_several_test.cc
          unit/balancer/simulation_test.cc
  DEPS ssi::simulation)

ssi_test(placement_queue_test LABEL unit
  SOURCES unit/balancer/placement_queue_test.cc
  DEPS ssi::balancer)
