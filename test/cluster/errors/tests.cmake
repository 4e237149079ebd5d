ssi_test(errors_test LABEL cluster TIMEOUT 200
  SOURCES cluster/errors/errors_test.cc cluster/errors/errors_support.cc
          cluster/errors/cpu_limit_test.cc cluster/errors/cpus_test.cc
          cluster/errors/dumpable_test.cc
          cluster/errors/extra_node.cc cluster/errors/faults_test.cc
          cluster/errors/features_test.cc cluster/errors/vfork_parent_test.cc
          cluster/errors/lost_test.cc cluster/errors/memory_test.cc
          cluster/errors/no_namespaces_test.cc
          cluster/errors/options_test.cc cluster/errors/restart_test.cc
          cluster/errors/test_end_test.cc
          cluster/errors/version_test.cc
  DEPS ssi_test_support ssi::base ssi::proto)
add_dependencies(errors_test ssid ssirun ssictl guests)

# Of another release: the files that say which version it is.
ssi_other_ssid(ssid_of_next_protocol errors_test
  SOURCES src/proto/datagram.cc src/proto/greeting.cc src/proto/preamble.cc
          src/node/membership/links.cc src/node/membership/self.cc
          src/remote/guest_supervisor.cc
  DEFINITIONS SSI_TEST_PROTOCOL=99 SSI_VERSION="99.9")
ssi_other_ssid(ssid_of_other_release errors_test
  SOURCES src/migration/compatibility.cc src/node/membership/self.cc
  DEFINITIONS SSI_VERSION="99.9")

# Executes a program that finds some feature of the kernel missing.
add_executable(without cluster/errors/without.cc)
target_compile_definitions(without PRIVATE _GNU_SOURCE)
target_link_libraries(without PRIVATE PkgConfig::libseccomp)
set_target_properties(without PROPERTIES
  RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
add_dependencies(errors_test without)
