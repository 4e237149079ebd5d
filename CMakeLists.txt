cmake_minimum_required(VERSION 4.4)
file(STRINGS src/base/version.h release REGEX "^#define SSI_VERSION ")
string(REGEX MATCH "[0-9.]+" release "${release}")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS src/base/version.h)
project(ssi VERSION ${release} LANGUAGES C)

if(NOT CMAKE_SYSTEM_NAME STREQUAL "Linux"
   OR NOT CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  message(FATAL_ERROR "ssi runs on Linux x86_64 only")
endif()

include(GNUInstallDirs)

# As a subproject (FetchContent), build only the dependency-free ssi::ssi.
if(NOT PROJECT_IS_TOP_LEVEL)
  add_subdirectory(src/libssi)
  return()
endif()

enable_language(CXX ASM)

option(SSI_WERROR "Treat warnings as errors (CI and dev presets)" OFF)
option(SSI_CLANG_TIDY "Run clang-tidy while compiling" OFF)
option(SSI_FUZZ "Build the libFuzzer targets (clang only)" OFF)
option(SSI_WHOLE_DIRECTORIES "In a unity build, compile each library at once" OFF)
option(SSI_PCH "Use precompiled headers" ON)
set(SSI_SANITIZE "" CACHE STRING "address,undefined | thread | (empty)")
set_property(CACHE SSI_SANITIZE PROPERTY STRINGS "" "address,undefined" "thread")

if(SSI_CLANG_TIDY)
  # Older versions cannot parse GCC's standard library.
  find_program(SSI_CLANG_TIDY_PROGRAM NAMES clang-tidy-22 REQUIRED)
endif()

include(CTest)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # there are none, and a scan prevents unity builds
set(CMAKE_C_STANDARD 23)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_COMPILE_WARNING_AS_ERROR ${SSI_WERROR})
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)

include(cmake/toolchain.cmake)
include(cmake/libraries.cmake)

# ---- flags for all targets except generated code ----------------------------
add_library(ssi_flags INTERFACE)
target_compile_options(ssi_flags INTERFACE
  $<$<COMPILE_LANGUAGE:CXX,C>:-Wall;-Wextra;-Wpedantic;-Wshadow;-Wconversion>
  $<$<COMPILE_LANGUAGE:CXX,C>:-Wsign-conversion;-Wcast-qual;-Wformat=2>
  $<$<COMPILE_LANGUAGE:CXX>:-Wnon-virtual-dtor;-Woverloaded-virtual>
  $<$<COMPILE_LANGUAGE:CXX>:-Wimplicit-fallthrough>
  $<$<COMPILE_LANG_AND_ID:CXX,GNU>:-Wduplicated-cond;-Wlogical-op>)
target_compile_definitions(ssi_flags INTERFACE
  _GNU_SOURCE BOOST_ASIO_SEPARATE_COMPILATION BOOST_ASIO_NO_DEPRECATED
  # The precompiled header includes protobuf, so all its users need the same macros.
  $<TARGET_PROPERTY:protobuf::libprotobuf,INTERFACE_COMPILE_DEFINITIONS>)
target_include_directories(ssi_flags INTERFACE ${PROJECT_SOURCE_DIR}/src)

add_library(ssi_sanitize INTERFACE)
if(SSI_SANITIZE)
  target_compile_options(ssi_sanitize INTERFACE
    -fsanitize=${SSI_SANITIZE} -fno-omit-frame-pointer
    -fno-sanitize-recover=all)
  target_link_options(ssi_sanitize INTERFACE -fsanitize=${SSI_SANITIZE})
  if(SSI_SANITIZE MATCHES "address")
    # The cluster tests start thousands of programs. As unoptimized PIEs, each
    # would take half a second to start.
    target_compile_options(ssi_sanitize INTERFACE -O1 -g1
      $<$<NOT:$<BOOL:$<TARGET_PROPERTY:POSITION_INDEPENDENT_CODE>>>:-fno-pie>)
    target_link_options(ssi_sanitize INTERFACE
      $<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>:-no-pie>)
  endif()
  if(SSI_SANITIZE STREQUAL "thread")
    # GCC warns on the atomic_thread_fence inside Asio.
    target_compile_options(ssi_sanitize INTERFACE -Wno-tsan)
  endif()
endif()

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND NOT SSI_CLANG_TIDY)
  # Raising g++'s garbage collection threshold from 128 MB to 600 MB saves an
  # eighth of the compile time.
  add_compile_options($<$<COMPILE_LANGUAGE:CXX>:--param=ggc-min-heapsize=600000>)
  # In `for (auto x : F(a && G().empty()))`, GCC 16.2 destroys the result of G()
  # even if it never called G(). So temporaries there live only as long as in C++20.
  add_compile_options($<$<COMPILE_LANGUAGE:CXX>:-fno-range-for-ext-temps>)
endif()

# Code outside the syscall and migration paths uses -O1, which compiles in two
# thirds of the time.
set(SSI_COLD -O1)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # Match the -O2 defaults, or g++ rejects the precompiled header.
  list(APPEND SSI_COLD -munroll-only-small-loops -mvzeroupper)
endif()
function(ssi_cold target)
  target_compile_options(${target} PRIVATE
    "$<$<AND:$<COMPILE_LANGUAGE:CXX>,$<CONFIG:Release,RelWithDebInfo>>:${SSI_COLD}>")
endfunction()

# ssi_library(<name> [COLD] SOURCES a.cc b.cc DEPS ssi::x ... [ALONE b.cc])
# defines the library of one directory. ALONE sources stay out of the unity
# build, so the linker can replace their objects (tests simulate other releases
# that way).
function(ssi_library name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "COLD" "" "SOURCES;DEPS;ALONE")
  add_library(ssi_${name} STATIC ${arg_SOURCES})
  if(arg_COLD)
    ssi_cold(ssi_${name})
  endif()
  set_source_files_properties(${arg_ALONE} PROPERTIES
                              SKIP_UNITY_BUILD_INCLUSION ON)
  if(SSI_WHOLE_DIRECTORIES)
    set_target_properties(ssi_${name} PROPERTIES UNITY_BUILD_BATCH_SIZE 0)
  endif()
  add_library(ssi::${name} ALIAS ssi_${name})
  target_link_libraries(ssi_${name} PUBLIC ${arg_DEPS} ssi_sanitize
                        PRIVATE ssi_flags)
  target_include_directories(ssi_${name} PUBLIC ${PROJECT_SOURCE_DIR}/src)
  ssi_compile_settings(ssi_${name})
endfunction()

# ssi_messages(<name> a.proto ...) defines a library of generated protobuf code,
# without our warning flags. Its headers are "DIRECTORY/a.pb.h"; the .proto
# files import each other by bare name.
function(ssi_messages name)
  add_library(ssi_${name} STATIC)
  add_library(ssi::${name} ALIAS ssi_${name})
  ssi_cold(ssi_${name})
  target_link_libraries(ssi_${name} PUBLIC protobuf::libprotobuf ssi_sanitize)
  target_include_directories(ssi_${name} SYSTEM PUBLIC ${PROJECT_BINARY_DIR}/src)
  # The generated files define the same file-local names.
  set_target_properties(ssi_${name} PROPERTIES UNITY_BUILD OFF)
  list(TRANSFORM ARGN PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/ OUTPUT_VARIABLE protos)
  protobuf_generate(TARGET ssi_${name} LANGUAGE cpp PROTOS ${protos}
                    PROTOC_OUT_DIR ${CMAKE_CURRENT_BINARY_DIR})
endfunction()

# The settings that executables share with the libraries.
function(ssi_compile_settings target)
  if(SSI_PCH)
    if(target STREQUAL "ssi_base")
      target_precompile_headers(${target} PRIVATE
        $<$<COMPILE_LANGUAGE:CXX>:${PROJECT_SOURCE_DIR}/src/base/precompiled.h>)
    else()
      target_precompile_headers(${target} REUSE_FROM ssi_base)
    endif()
  endif()
  if(SSI_CLANG_TIDY)
    set_target_properties(${target} PROPERTIES
      CXX_CLANG_TIDY "${SSI_CLANG_TIDY_PROGRAM};--quiet")
  endif()
endfunction()

add_subdirectory(src/base)
add_subdirectory(src/process)
add_subdirectory(src/proto)
add_subdirectory(src/supervisor)
add_subdirectory(src/supervisor/waits)
add_subdirectory(src/migration/memory)
add_subdirectory(src/migration)
add_subdirectory(src/fs/shared)
add_subdirectory(src/fs)
add_subdirectory(src/remote)
add_subdirectory(src/checkpoint)
add_subdirectory(src/deputy/stand_in)
add_subdirectory(src/supervisor/tracer)
add_subdirectory(src/checkpoint/undo)
add_subdirectory(src/deputy/calls)
add_subdirectory(src/deputy)
add_subdirectory(src/job)
add_subdirectory(src/checkpoint/restart)
add_subdirectory(src/job/relay)
add_subdirectory(src/balancer)
add_subdirectory(src/tasks/accounting)
add_subdirectory(src/tasks/batch)
add_subdirectory(src/tasks)
add_subdirectory(src/job/wide)
add_subdirectory(src/node/monitor)
add_subdirectory(src/node/web)
add_subdirectory(src/slurm)
add_subdirectory(src/slurm/workers)
add_subdirectory(src/slurm/jobs)
add_subdirectory(src/node)
add_subdirectory(src/node/up)
add_subdirectory(src/tasks/site)
add_subdirectory(src/tasks/submitted)
add_subdirectory(src/fs/mount)
add_subdirectory(src/libssi)
add_subdirectory(bin programs)   # bin/ in the build tree holds the executables
add_subdirectory(bench)
if(BUILD_TESTING)
  add_subdirectory(test)
endif()
if(SSI_FUZZ)
  add_subdirectory(test/fuzz)
endif()

# Targets for scripts/build: the programs of scripts/demo, and all installed
# ones.
add_custom_target(first DEPENDS ssid ssirun ssi-job ssictl)
add_custom_target(installed DEPENDS first ssi_static ssi_shared)

install(FILES man/ssid.1 man/ssirun.1 man/ssictl.1 man/ssimon.1 man/ssibatch.1
        DESTINATION ${CMAKE_INSTALL_MANDIR}/man1)
install(FILES man/ssi.3 DESTINATION ${CMAKE_INSTALL_MANDIR}/man3)
install(FILES share/ssid.service DESTINATION lib/systemd/user)
install(FILES share/grafana-ssi.json DESTINATION ${CMAKE_INSTALL_DATADIR}/ssi)
# bash looks up completions by command name.
foreach(program ssid ssirun ssictl ssimon ssibatch)
  install(FILES share/completion.bash RENAME ${program}
          DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions)
endforeach()
install(FILES README.md CHANGELOG.md LICENSE DESTINATION ${CMAKE_INSTALL_DOCDIR})
install(DIRECTORY docs DESTINATION ${CMAKE_INSTALL_DOCDIR})

install(FILES share/examples/ssi.sbatch share/examples/ssi.pbs
        DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples)

# scripts/build puts CRIU there (scripts/bundle-criu).
install(DIRECTORY ${PROJECT_BINARY_DIR}/criu DESTINATION lib/ssi
        USE_SOURCE_PERMISSIONS OPTIONAL)

# From scripts/collect-notices.
install(DIRECTORY ${PROJECT_BINARY_DIR}/notices DESTINATION ${CMAKE_INSTALL_DOCDIR}
        OPTIONAL)

# For machines where AppArmor restricts unprivileged user namespaces.
install(FILES share/apparmor/ssi
        DESTINATION ${CMAKE_INSTALL_DATADIR}/ssi/apparmor)

# ssictl knows by its name which of these it is to be.
file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
foreach(name ssibatch ssimon ssi-compat)
  file(CREATE_LINK ssictl ${PROJECT_BINARY_DIR}/bin/${name} SYMBOLIC)
  install(FILES ${PROJECT_BINARY_DIR}/bin/${name} DESTINATION ${CMAKE_INSTALL_BINDIR})
endforeach()

# The MOSIX command names go into an opt-in directory, because other packages
# use the same names.
file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/lib/ssi/compat)
foreach(name mosrun mosctl migrate mon mps)
  file(CREATE_LINK ../../../bin/ssi-compat
       ${PROJECT_BINARY_DIR}/lib/ssi/compat/${name} SYMBOLIC)
  install(FILES ${PROJECT_BINARY_DIR}/lib/ssi/compat/${name}
          DESTINATION lib/ssi/compat)
endforeach()

# Likewise the sbatch that leads to ssibatch.
file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/lib/ssi/slurm)
file(CREATE_LINK ../../../bin/ssictl ${PROJECT_BINARY_DIR}/lib/ssi/slurm/sbatch SYMBOLIC)
install(FILES ${PROJECT_BINARY_DIR}/lib/ssi/slurm/sbatch DESTINATION lib/ssi/slurm)

# `cpack -G DEB` in the build directory creates ssi_VERSION_amd64.deb.
set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME ssi)
set(CPACK_PACKAGE_CONTACT "ssi maintainers <ssi@example.org>")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY
  "run programs on other machines while they live on this one")
set(CPACK_PACKAGE_DESCRIPTION
  "A program started with ssirun can be moved to another node of the user's
cluster while it runs, and back. It computes there; its process id, terminal,
files, signals and exit status stay where it was started. Needs no privilege.")
set(CPACK_RESOURCE_FILE_LICENSE ${PROJECT_SOURCE_DIR}/LICENSE)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION net)
if(SSI_STATIC)
  set(CPACK_DEBIAN_PACKAGE_DEPENDS libc6)  # for libssi; CRIU has its own libraries
else()
  set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
endif()
set(CPACK_DEBIAN_PACKAGE_RECOMMENDS fuse3)  # ssictl mount
set(CPACK_STRIP_FILES ON)
include(CPack)
