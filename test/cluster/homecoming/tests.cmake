ssi_test(homecoming_test LABEL cluster TIMEOUT 200
  SOURCES cluster/homecoming/clocks_test.cc cluster/homecoming/pids_test.cc
          cluster/homecoming/failed_steps_test.cc
          cluster/errors/errors_support.cc
  DEPS ssi_test_support ssi::base)
add_dependencies(homecoming_test ssid ssirun ssictl)

ssi_other_ssid(ssid_with_fast_clock homecoming_test
  SOURCES test/cluster/homecoming/fast_clock.cc)
target_compile_definitions(homecoming_test PRIVATE
  SSID_WITH_FAST_CLOCK="$<TARGET_FILE:ssid_with_fast_clock>")

ssi_test(lacks_test LABEL unit
  SOURCES unit/remote/missing_feature_test.cc
  DEPS ssi::remote)
