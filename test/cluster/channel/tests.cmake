ssi_guest(changing_memory)
ssi_guest(mapped_pages)
ssi_guest(mapped_writes)
ssi_guest(unwritable_buffers)
ssi_test(channel_test LABEL cluster TIMEOUT 600
  SOURCES cluster/channel/cuts_test.cc cluster/channel/proxy.cc
          cluster/channel/pages_test.cc cluster/channel/pre_copy_test.cc
          cluster/channel/silence_test.cc cluster/channel/slow_test.cc
          cluster/channel/poor_networks_test.cc
          cluster/channel/behind_proxy.cc
          cluster/channel/buffer_checks_test.cc
  DEPS ssi_test_support GUESTS changing_memory mapped_pages mapped_writes
  unwritable_buffers)
add_dependencies(channel_test ssid ssirun ssictl)
ssi_test(camp_test LABEL cluster TIMEOUT 200
  SOURCES cluster/channel/remote_job_test.cc
  DEPS ssi_test_support)
add_dependencies(camp_test ssid ssirun ssictl)
