# The commit for --version. Only the programs link it, so that a new commit
# relinks nothing else.
add_custom_target(find_commit BYPRODUCTS commit.c
  COMMAND ${CMAKE_COMMAND} -DSOURCE=${PROJECT_SOURCE_DIR}
          -DOUTPUT=${CMAKE_CURRENT_BINARY_DIR}/commit.c
          -P ${CMAKE_CURRENT_SOURCE_DIR}/commit.cmake)
add_library(ssi_commit STATIC ${CMAKE_CURRENT_BINARY_DIR}/commit.c)
set_target_properties(ssi_commit PROPERTIES UNITY_BUILD OFF)
add_dependencies(ssi_commit find_commit)

add_subdirectory(compat)

# ssi_program(<name> [SMALL] SOURCES more.cc DEPS ...) defines an executable. A
# SMALL program is built from only the listed files of src/, because all linked
# code adds to its startup time.
function(ssi_program name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "SMALL" "" "SOURCES;DEPS")
  if(arg_SMALL)
    list(TRANSFORM arg_SOURCES PREPEND ${PROJECT_SOURCE_DIR}/src/)
  endif()
  add_executable(${name} ${name}.cc ${arg_SOURCES})
  target_link_libraries(${name} PRIVATE ssi_flags ssi_sanitize ${arg_DEPS})
  if(SSI_STATIC)
    target_link_options(${name} PRIVATE -static)
  else()
    # `ssictl up` copies the libraries to the first, and an installation to the
    # second. CMake would pad a separate build RPATH with empty entries, which
    # make the loader search the working directory.
    set_target_properties(${name} PROPERTIES
      INSTALL_RPATH "$ORIGIN/lib;$ORIGIN/../lib/ssi/lib"
      INSTALL_RPATH_USE_LINK_PATH ON BUILD_WITH_INSTALL_RPATH ON)
  endif()
  if(arg_SMALL)
    set_target_properties(${name} PROPERTIES UNITY_BUILD_BATCH_SIZE 0)
    target_compile_definitions(${name} PRIVATE FMT_HEADER_ONLY)
    target_compile_options(${name} PRIVATE -ffunction-sections -fdata-sections)
    target_link_options(${name} PRIVATE -Wl,--gc-sections)
  else()
    target_link_libraries(${name} PRIVATE CLI11::CLI11 ssi_commit)
    if(SSI_STATIC)
      target_sources(${name} PRIVATE
                     ${PROJECT_SOURCE_DIR}/src/base/no_dlopen.cc
                     ${PROJECT_SOURCE_DIR}/src/base/unwind_table.cc)
      target_link_options(${name} PRIVATE
        LINKER:--eh-frame-hdr,--wrap=__register_frame_info
        LINKER:--wrap=__deregister_frame_info,--wrap=dlopen)
    endif()
    ssi_compile_settings(${name})
    ssi_cold(${name})
    set_target_properties(${name} PROPERTIES UNITY_BUILD_BATCH_SIZE 0)
  endif()
  install(TARGETS ${name} RUNTIME_DEPENDENCY_SET libraries
          RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
endfunction()

ssi_program(ssid DEPS ssi::node ssi::fs_mount ssi::relay ssi::task_commands ssi::up)
ssi_program(ssirun SMALL SOURCES
  base/program_output.cc base/check.cc base/clock.cc base/cpus.cc base/files.cc
  base/name_service.cc base/paths.cc base/fd_reserve.cc base/result.cc base/spawn.cc
  base/standard_streams.cc base/unique_fd.cc base/unix_socket.cc base/utf8.cc
  base/write_error.cc base/environment.cc base/printable.cc
  job/front/front.cc job/front/front_signals.cc job/front/front_witness.cc job/startup/handover.cc
  job/startup/outer_job.cc process/procfs/processes.cc job/startup/small_supervisor.cc
  process/procfs/proc_files.cc process/procfs/stat_fields.cc
  process/procfs/status_text.cc process/procfs/threads.cc
  proto/find_daemon.cc
  DEPS ssi_static)
ssi_program(ssi-job
  SOURCES ssirun_arguments.cc ssirun_attempts.cc ssirun_batch.cc
          ssirun_checkpoints.cc ssirun_direct.cc ssirun_warnings.cc ssirun_wide.cc
  DEPS ssi::relay ssi::batch ssi::tasks ssi::wide)
add_dependencies(ssirun ssi-job)   # ssirun executes ssi-job
ssi_program(ssictl
  SOURCES ssictl_ask.cc ssictl_ends_soon.cc ssictl_in_job.cc ssictl_jobs.cc ssictl_kill.cc
          ssictl_mount.cc ssictl_steering.cc ssictl_up.cc ssictl_web.cc
          ssictl_cpus.cc ssictl_get_criu.cc ssictl_get_criu_blob.S
          ssictl_workers.cc ssictl_clean.cc ssictl_debug.cc ssictl_logs.cc
          ssictl_cancel.cc ssictl_tasks.cc ssibatch.cc ssimon.cc ssi_compat.cc
  DEPS ssi::tasks ssi::batch ssi::node ssi::fs_mount ssi::up ssi::site ssi::submitted
       ssi::monitor ssi::compat)
set(scripts ${PROJECT_SOURCE_DIR}/scripts)
set_source_files_properties(ssictl_get_criu_blob.S PROPERTIES
  COMPILE_DEFINITIONS
    "SSI_PACKAGES=\"${scripts}/packages\";SSI_GET_CRIU=\"${scripts}/get-criu\""
  OBJECT_DEPENDS "${scripts}/packages;${scripts}/get-criu")

if(SSI_BUNDLE_LIBRARIES)
  install(RUNTIME_DEPENDENCY_SET libraries DESTINATION lib/ssi/lib
    DIRECTORIES ${SSI_BUNDLE_LIBRARIES}
    PRE_EXCLUDE_REGEXES "^(ld-linux-x86-64|lib(c|dl|m|pthread|resolv|rt|util))[.]so"
    POST_INCLUDE_REGEXES "^${SSI_BUNDLE_LIBRARIES}/" POST_EXCLUDE_REGEXES ".")
endif()
