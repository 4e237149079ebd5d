ssi_test(up_test LABEL unit
  SOURCES unit/node/up/host_list_test.cc unit/node/up/saved_cluster_test.cc
          unit/node/up/logout_test.cc unit/node/up/node_choice_test.cc
          unit/node/up/passwords_test.cc unit/node/up/ssh_command_test.cc
          unit/node/up/cluster_plan_test.cc
  DEPS ssi::up)
# With real shells.
ssi_test(node_script_test LABEL unit
  SOURCES unit/node/up/node_script_test.cc unit/node/up/programs_test.cc
          unit/node/up/shared_libraries_test.cc
  DEPS ssi::up ssi_test_support)
add_dependencies(node_script_test ssid ssirun ssictl)

ssi_test(allocation_test LABEL unit
  SOURCES unit/node/up/allocation_test.cc
  DEPS ssi::up)
