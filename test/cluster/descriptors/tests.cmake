ssi_guest(descriptor_steps)
ssi_test(descriptor_steps_test LABEL cluster TIMEOUT 300
  SOURCES cluster/descriptors/steps_test.cc cluster/signals/subject.cc
  DEPS ssi_test_support GUESTS descriptor_steps)
add_dependencies(descriptor_steps_test ssid ssirun ssictl)
ssi_guest(file_steps)
ssi_test(shared_files_test LABEL cluster TIMEOUT 300
  SOURCES cluster/descriptors/devices_test.cc
          cluster/descriptors/shared_files_test.cc cluster/signals/subject.cc
  DEPS ssi_test_support ssi::proto GUESTS file_steps)
ssi_discover(shared_files_test cluster 300 SPEC "[sample-alone]" ALONE TRUE)
ssi_discover(shared_files_test long 300 SPEC "[alone]" ALONE TRUE)
add_dependencies(shared_files_test ssid ssirun ssictl)
ssi_guest(name_steps)
ssi_test(names_test LABEL cluster TIMEOUT 300
  SOURCES cluster/descriptors/names_test.cc cluster/signals/subject.cc
  DEPS ssi_test_support GUESTS name_steps)
add_dependencies(names_test ssid ssirun ssictl)
ssi_test(mapped_test LABEL cluster TIMEOUT 100
  SOURCES cluster/descriptors/mapped_test.cc
  DEPS ssi_test_support ssi::proto)
add_dependencies(mapped_test ssid ssirun ssictl)
ssi_guest(fast_path_calls)
ssi_guest(hostile_fast_path)
ssi_test(fast_path_test LABEL cluster TIMEOUT 300
  SOURCES cluster/descriptors/fast_path_test.cc cluster/guests/node_witness.cc
          cluster/signals/subject.cc
  DEPS ssi_test_support ssi::proto GUESTS fast_path_calls hostile_fast_path)
add_dependencies(fast_path_test ssid ssirun ssictl)
ssi_test_older_kernel(fast_path_test cluster 300 SPEC "*nothing of the fast path")
ssi_test_older_kernel(fast_path_test long 300 SPEC "*for a minute")
