# Processes that ssirun did not start. What `ssid --adopt` does is tried on hosts
# with processes of their own (test/hosts): here it would take those of the user.
ssi_test(adopt_test LABEL cluster TIMEOUT 90 ALL_SAMPLE
  SOURCES cluster/adopt/adopt_test.cc cluster/adopt/ancestor_tracer_test.cc
          cluster/adopt/losses_test.cc cluster/adopt/unmanaged_process.cc
          cluster/signals/terminal.cc
  DEPS ssi_test_support util)
add_dependencies(adopt_test ssid ssirun ssictl)
