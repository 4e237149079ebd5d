ssi_test(node_test LABEL unit TIMEOUT 60
  SOURCES unit/node/gossip_wire_test.cc unit/node/peers_test.cc
          unit/node/status_summary_test.cc
  DEPS ssi::node ssi_test_support)
ssi_test(steering_test LABEL unit
  SOURCES unit/node/steering_test.cc unit/node/balancing_test.cc
          unit/node/preemption_handler_test.cc unit/node/event_log_test.cc
          unit/node/home_counters_test.cc unit/node/program_test.cc
          unit/node/link_meter_test.cc
  DEPS ssi::node ssi_test_support)
ssi_test(allocation_clock_test LABEL unit
  SOURCES unit/node/allocation_clock_test.cc unit/node/suspensions_test.cc
  DEPS ssi::node ssi_test_support)
ssi_test(control_sockets_test LABEL unit
  SOURCES unit/node/control_sockets_test.cc
  DEPS ssi::node ssi_test_support)
ssi_test(replica_store_test LABEL unit
  SOURCES unit/node/replica_store_test.cc unit/node/replica_sender_test.cc
  DEPS ssi::node ssi_test_support)
ssi_test(task_slots_test LABEL unit
  SOURCES unit/balancer/slot_ledger_test.cc unit/node/task_admission_test.cc
          unit/node/task_router_test.cc unit/node/task_printing_test.cc
          unit/node/slot_broker_test.cc
  DEPS ssi::node ssi_test_support)
