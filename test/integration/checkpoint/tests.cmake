ssi_test(conversions_test LABEL integration
  SOURCES integration/checkpoint/conversions_test.cc
  DEPS ssi::checkpoint ssi_test_support)
ssi_test(find_criu_test LABEL integration
  SOURCES integration/checkpoint/find_criu_test.cc
  DEPS ssi::checkpoint ssi_test_support)
ssi_test(get_criu_test LABEL integration TIMEOUT 120
  SOURCES integration/checkpoint/get_criu_test.cc
  DEPS ssi_test_support)
add_dependencies(get_criu_test ssictl)
ssi_test(criu_check_test LABEL integration
  SOURCES integration/checkpoint/criu_check_test.cc
  DEPS ssi::node ssi_test_support)
ssi_test(job_space_test LABEL integration
  SOURCES integration/checkpoint/job_namespaces_test.cc
  DEPS ssi::checkpoint ssi_test_support)
ssi_test(job_in_space_test LABEL integration TIMEOUT 120
  SOURCES integration/checkpoint/job_in_space_test.cc
          cluster/signals/terminal.cc
  DEPS ssi_test_support)
add_dependencies(job_in_space_test ssirun)
ssi_test(needed_files_test LABEL integration
  SOURCES integration/checkpoint/snapshot_subject.cc
          integration/checkpoint/needed_files_test.cc
  DEPS ssi::checkpoint ssi_test_support)
ssi_test(timed_waits_test LABEL integration
  SOURCES integration/checkpoint/timed_waits_test.cc
  DEPS ssi::checkpoint ssi_test_support)
ssi_test(streams_test LABEL integration
  SOURCES integration/checkpoint/streams_test.cc
  DEPS ssi::checkpoint ssi_test_support)
ssi_test(restart_test LABEL integration TIMEOUT 180 HAS_LONG
  SOURCES integration/checkpoint/restart_test.cc
          integration/checkpoint/saved_job.cc
  DEPS ssi::checkpoint ssi_test_support)
ssi_test(kernel_objects_test LABEL integration TIMEOUT 180
  SOURCES integration/checkpoint/kernel_objects_test.cc
          integration/checkpoint/saved_job.cc
  DEPS ssi::checkpoint ssi_test_support)
ssi_test(datagram_queue_test LABEL integration
  SOURCES integration/checkpoint/datagram_queue_test.cc
  DEPS ssi::checkpoint ssi_test_support)
ssi_test(tcp_test LABEL integration TIMEOUT 180
  SOURCES integration/checkpoint/tcp_test.cc
          integration/checkpoint/saved_job.cc
  DEPS ssi::checkpoint ssi_test_support)
ssi_test(restart_command_test LABEL integration TIMEOUT 180
  SOURCES integration/checkpoint/restart_command_test.cc
          integration/checkpoint/saved_job.cc
  DEPS ssi::checkpoint ssi_test_support)
add_dependencies(restart_command_test ssirun)
ssi_test(keeper_test LABEL integration
  SOURCES integration/checkpoint/fork_snapshot_test.cc
          integration/checkpoint/snapshot_subject.cc
          integration/checkpoint/lost_snapshot_test.cc
          integration/checkpoint/prepared_dump_test.cc
  DEPS ssi::checkpoint ssi_test_support
  GUESTS rseq)
ssi_test(changing_memory_test LABEL integration TIMEOUT 180
  SOURCES integration/checkpoint/changing_memory_test.cc
          integration/checkpoint/saved_job.cc
  DEPS ssi::checkpoint ssi_test_support)
ssi_test(moved_memory_test LABEL integration TIMEOUT 180
  SOURCES integration/checkpoint/moved_memory_test.cc
          integration/checkpoint/moved_job.cc
          integration/checkpoint/dirty_page_tracker_test.cc
          unit/proto/support.cc
  DEPS ssi::checkpoint ssi_test_support
  GUESTS moving_areas)
ssi_test(older_kernel_test LABEL integration TIMEOUT 180 ALONE
  SOURCES integration/checkpoint/older_kernel_test.cc
          integration/checkpoint/saved_job.cc
  DEPS ssi::checkpoint ssi_test_support)
add_dependencies(older_kernel_test without)
