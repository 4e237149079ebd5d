ssi_test(guests_test LABEL cluster TIMEOUT 400
  SOURCES cluster/guests/guests_test.cc cluster/guests/own_page_test.cc
          cluster/guests/children_test.cc
          cluster/guests/supervisor_death_test.cc
          cluster/guests/coming_home_test.cc cluster/guests/exit_on_resume_test.cc
          cluster/guests/growing_file_test.cc
          cluster/guests/carried_vdso_test.cc cluster/guests/home_clock_test.cc
          cluster/errors/errors_support.cc
          cluster/guests/all_modes.cc cluster/guests/coming_home.cc
          cluster/guests/guest_list.cc
          cluster/guests/guest_run.cc
  DEPS ssi_test_support ssi::proto ssi::supervisor)
add_dependencies(guests_test ssid ssirun ssictl guests)
ssi_test_older_kernel(guests_test long 400 SPEC "guests: *")

ssi_test(escape_test LABEL cluster TIMEOUT 400
  SOURCES cluster/guests/escape_test.cc cluster/guests/node_witness.cc
          cluster/guests/coming_home.cc cluster/errors/errors_support.cc
  DEPS ssi_test_support ssi::supervisor GUESTS escape)
add_dependencies(escape_test ssid ssirun ssictl)
