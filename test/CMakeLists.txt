if(POLICY CMP0174)
  cmake_policy(SET CMP0174 NEW)   # a keyword without a value is no error
endif()

find_package(Catch2 REQUIRED)   # Debian 12: version 2, own main below
if(Catch2_VERSION VERSION_GREATER_EQUAL 3)
  target_include_directories(Catch2::Catch2 SYSTEM INTERFACE
                             ${CMAKE_CURRENT_SOURCE_DIR}/support/catch3)
endif()
include(Catch)

add_library(ssi_test_main OBJECT support/main.cc)
target_link_libraries(ssi_test_main PUBLIC Catch2::Catch2 ssi_sanitize)
ssi_cold(ssi_test_main)

# ctest starts every case through this program, which checks for leftovers.
add_executable(run_case support/run_case.cc)
target_link_libraries(run_case PRIVATE ssi_flags)
set_target_properties(run_case PROPERTIES
  RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)

# Where tests find programs, guests and sources: test/support/places.h.
function(ssi_test_places target)
  target_compile_definitions(${target} PRIVATE
    SSI_BUILT_GUEST_DIR="${PROJECT_BINARY_DIR}/guests"
    SSI_BUILT_BIN_DIR="${PROJECT_BINARY_DIR}/bin"
    SSI_BUILT_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
  target_include_directories(${target} PRIVATE ${PROJECT_SOURCE_DIR}/test)
  # Most of their code runs once; to optimize it takes longer than that.
  target_compile_options(${target} PRIVATE
    $<$<CONFIG:Release,RelWithDebInfo>:-O0>)
  # A precompiled header is the first that a compiler reads, so places.h comes
  # with it.
  if(NOT SSI_PCH)
    target_compile_options(${target} PRIVATE
      "SHELL:-include ${PROJECT_SOURCE_DIR}/test/support/places.h")
  elseif(target STREQUAL "ssi_test_support")
    target_precompile_headers(${target} PRIVATE
      ${PROJECT_SOURCE_DIR}/test/support/precompiled.h)
  else()
    target_precompile_headers(${target} REUSE_FROM ssi_test_support)
  endif()
endfunction()

# What cluster tests share. It uses the programs from outside, as a user does.
add_library(ssi_test_support STATIC support/child.cc support/cluster.cc
            support/modes.cc)
target_link_libraries(ssi_test_support PUBLIC Catch2::Catch2 Threads::Threads
                      ssi_sanitize PRIVATE ssi_flags)
target_include_directories(ssi_test_support PUBLIC
                           ${CMAKE_CURRENT_SOURCE_DIR})
ssi_test_places(ssi_test_support)

# Guests: small programs that run under the supervisor. No sanitizer and no
# project code: what they do must be readable from one screen.
# ssi_guest(<name> [STATIC] [STATICPIE] [NOPIE] [OPENMP] [SOURCE other]) builds
# guests/<name>.cc.
function(ssi_guest name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "STATIC;STATICPIE;NOPIE;OPENMP"
                        "SOURCE" "")
  set(target guest_${name})
  if(NOT arg_SOURCE)
    set(arg_SOURCE ${name})
  endif()
  add_executable(${target} guests/${arg_SOURCE}.cc)
  # -O1: they are many, and most of what they do is calls.
  target_compile_options(${target} PRIVATE -O1 -Wall -Wextra)
  target_compile_definitions(${target} PRIVATE _GNU_SOURCE)
  if(arg_STATIC)
    target_link_options(${target} PRIVATE -static)
  endif()
  if(arg_OPENMP)
    target_compile_options(${target} PRIVATE -fopenmp)
    target_link_options(${target} PRIVATE -fopenmp)
  endif()
  if(arg_STATICPIE)
    target_compile_options(${target} PRIVATE -fPIE)
    target_link_options(${target} PRIVATE -static-pie)
  endif()
  if(arg_NOPIE)
    target_compile_options(${target} PRIVATE -fno-pie)
    target_link_options(${target} PRIVATE -no-pie)
  endif()
  set_target_properties(${target} PROPERTIES
    RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/guests OUTPUT_NAME ${name})
endfunction()

# Sources that are compiled alone: what they call as others of their test do is
# something else.
set_source_files_properties(
  cluster/errors/features_test.cc
  unit/migration/target_machine_test.cc unit/migration/world.cc
  unit/proto/channel_end_test.cc unit/proto/channel_test.cc
  unit/proto/tls_test.cc
  unit/supervisor/allocation_test.cc
  unit/supervisor/ioctl_test.cc unit/supervisor/kernel_abi_test.cc
  PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

# ssi_test(<name> LABEL unit|integration|cluster [TIMEOUT s]
#          [ALONE|LONG_ALONE|WAITS] [ALL_SAMPLE] [HAS_LONG] [PROCESSORS n]
#          SOURCES ... DEPS ... GUESTS ...)
# Of cluster tests the cases tagged [sample] run every time (label cluster);
# the others are the long suites (label long), of which one that is ALL_SAMPLE
# has none.
# HAS_LONG: a unit or integration test whose cases tagged [long] get that label.
# ALONE: nothing runs beside them, mostly because they measure CPU time.
# LONG_ALONE: only the long ones do; of the sample two run at a time.
# WAITS: they hardly compute, and so begin early, beside others.
# PROCESSORS: so many of ctest's jobs each long one counts for. One of the sample
# counts for two, one that waits for one.
function(ssi_test name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "ALONE;LONG_ALONE;WAITS;ALL_SAMPLE;HAS_LONG"
                        "LABEL;TIMEOUT;PROCESSORS" "SOURCES;DEPS;GUESTS")
  add_executable(${name} ${arg_SOURCES})
  target_link_libraries(${name} PRIVATE ssi_test_main ssi_flags ${arg_DEPS})
  ssi_test_places(${name})
  # catch_discover_tests puts the "emulator" before each command.
  set_target_properties(${name} PROPERTIES
    RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests
    CROSSCOMPILING_EMULATOR ${PROJECT_BINARY_DIR}/tests/run_case)
  add_dependencies(${name} run_case)
  foreach(guest IN LISTS arg_GUESTS)
    add_dependencies(${name} guest_${guest})
  endforeach()
  if(NOT arg_TIMEOUT)
    set(arg_TIMEOUT 60)
  endif()
  if(SSI_SANITIZE)   # and then they are not optimized either
    math(EXPR arg_TIMEOUT "20 * ${arg_TIMEOUT}")
  endif()
  if(arg_LABEL STREQUAL "cluster")
    set(processors 2)
    set(cost 0)
    if(arg_LONG_ALONE)
      set(processors 4)
    elseif(arg_WAITS)
      set(processors 1)
      set(cost 100)
    endif()
    ssi_discover(${name} cluster ${arg_TIMEOUT} SPEC "[sample]" COST ${cost}
                 ALONE ${arg_ALONE} PROCESSORS ${processors})
    if(arg_LONG_ALONE)
      set(arg_ALONE TRUE)
    endif()
    if(NOT arg_ALL_SAMPLE)
      ssi_discover(${name} long ${arg_TIMEOUT} SPEC "~[sample]~[.]"
                   ALONE ${arg_ALONE} PROCESSORS ${arg_PROCESSORS})
    endif()
  elseif(arg_HAS_LONG)
    ssi_discover(${name} ${arg_LABEL} ${arg_TIMEOUT} SPEC "~[long]~[.]")
    math(EXPR long_timeout "10 * ${arg_TIMEOUT}")
    ssi_discover(${name} long ${long_timeout} SPEC "[long]")
  else()
    ssi_discover(${name} ${arg_LABEL} ${arg_TIMEOUT} ALONE ${arg_ALONE})
  endif()
endfunction()

# The cases SPEC of a cluster test once more, with a node 2 whose kernel is made
# to look like RHEL 9's.
function(ssi_test_older_kernel name label timeout)
  cmake_parse_arguments(PARSE_ARGV 3 arg "ALONE" "SPEC" "")
  set(processors 1)
  if(label STREQUAL "cluster")
    set(processors 2)
  endif()
  ssi_discover(${name} ${label} ${timeout} SPEC ${arg_SPEC} ALONE ${arg_ALONE}
               PROCESSORS ${processors}
               PREFIX "${name} older kernel." ARGUMENTS --order decl
               ENVIRONMENT SSI_LOCAL_PROBE=rhel9)
endfunction()

# ssi_discover(<test> <label> <timeout, s> [SPEC cases] [ALONE bool]
#              [PROCESSORS n] [COST n] [PREFIX of names] [ENVIRONMENT x=y]
#              [ARGUMENTS ...])
# Two of one test differ in SPEC or ARGUMENTS: catch_discover_tests names its
# files by these.
function(ssi_discover name label timeout)
  cmake_parse_arguments(PARSE_ARGV 3 arg ""
                        "SPEC;ALONE;PROCESSORS;COST;PREFIX;ENVIRONMENT" "ARGUMENTS")
  if(NOT arg_PREFIX)
    set(arg_PREFIX "${name}.")
  endif()
  set(properties LABELS ${label} TIMEOUT ${timeout} SKIP_RETURN_CODE 77)
  if(arg_ALONE)
    list(APPEND properties RUN_SERIAL TRUE)
  endif()
  if(arg_PROCESSORS)
    list(APPEND properties PROCESSORS ${arg_PROCESSORS})
  endif()
  if(arg_COST)
    list(APPEND properties COST ${arg_COST})
  endif()
  if(arg_ENVIRONMENT)
    list(APPEND properties ENVIRONMENT ${arg_ENVIRONMENT})
  endif()
  # SKIP_IS_FAILURE keeps Catch2 3.7 and later from replacing SKIP_RETURN_CODE.
  catch_discover_tests(${name} SKIP_IS_FAILURE TEST_PREFIX "${arg_PREFIX}"
                       TEST_SPEC ${arg_SPEC} EXTRA_ARGS ${arg_ARGUMENTS}
                       PROPERTIES ${properties})
endfunction()

# ssi_other_ssid(<name> <test> SOURCES ... DEFINITIONS ...): an ssid for a test, the
# same program but for some files. What these define, the linker does not take from
# the libraries.
function(ssi_other_ssid name test)
  cmake_parse_arguments(PARSE_ARGV 2 arg "" "" "SOURCES;DEFINITIONS")
  list(TRANSFORM arg_SOURCES PREPEND ${PROJECT_SOURCE_DIR}/)
  add_executable(${name} ${PROJECT_SOURCE_DIR}/bin/ssid.cc ${arg_SOURCES})
  target_compile_definitions(${name} PRIVATE ${arg_DEFINITIONS})
  target_compile_options(${name} PRIVATE $<$<COMPILE_LANGUAGE:CXX>:-O1>)
  target_include_directories(${name} PRIVATE ${PROJECT_SOURCE_DIR}/src)
  target_link_libraries(${name} PRIVATE ssi::node ssi::fs_mount ssi::relay ssi::up
                        ssi::task_commands CLI11::CLI11 ssi_commit)
  target_compile_definitions(${name} PRIVATE
    _GNU_SOURCE BOOST_ASIO_SEPARATE_COMPILATION BOOST_ASIO_NO_DEPRECATED)
  set_target_properties(${name} PROPERTIES
    RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
  add_dependencies(${test} ${name})
endfunction()

include(guests/guests.cmake)

ssi_test(base_test LABEL unit
  SOURCES unit/base/base_test.cc unit/include_graph_test.cc
  DEPS ssi::base)

# Each folder brings its own tests in test/<ring>/<folder>/tests.cmake.
foreach(ring unit integration cluster)
  file(GLOB_RECURSE fragments CONFIGURE_DEPENDS ${ring}/*/tests.cmake)
  foreach(fragment IN LISTS fragments)
    include(${fragment})
  endforeach()
endforeach()

include(hosts/tests.cmake)
include(vms/tests.cmake)
