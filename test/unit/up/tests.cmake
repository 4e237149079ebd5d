ssi_test(up_test LABEL unit
  SOURCES unit/up/host_list_test.cc unit/up/saved_cluster_test.cc
          unit/up/logout_test.cc unit/up/node_choice_test.cc
          unit/up/passwords_test.cc unit/up/ssh_command_test.cc
          unit/up/cluster_plan_test.cc
  DEPS ssi::up)
# With real shells.
ssi_test(node_script_test LABEL unit
  SOURCES unit/up/node_script_test.cc unit/up/programs_test.cc
          unit/up/shared_libraries_test.cc
  DEPS ssi::up ssi_test_support)
add_dependencies(node_script_test ssid ssirun ssictl ssimon)
