# The fast path handler: freestanding, never sanitized, embedded below.
add_executable(fast_path_code fast_path/handler.cc fast_path/handler_entry.S)
target_include_directories(fast_path_code PRIVATE ${PROJECT_SOURCE_DIR}/src)
target_compile_options(fast_path_code PRIVATE
  $<$<COMPILE_LANGUAGE:CXX>:-O2;-ffreestanding;-fno-exceptions;-fno-rtti>
  $<$<COMPILE_LANGUAGE:CXX>:-fno-stack-protector;-mgeneral-regs-only>
  $<$<COMPILE_LANGUAGE:CXX>:-fno-jump-tables;-fpie;-fvisibility=hidden>
  $<$<COMPILE_LANG_AND_ID:CXX,GNU>:-fno-tree-loop-distribute-patterns>
  $<$<COMPILE_LANGUAGE:CXX>:-fno-asynchronous-unwind-tables;-fcf-protection=none>
  -fno-lto -Wall -Wextra)
target_link_options(fast_path_code PRIVATE -nostdlib -static -no-pie
  -Wl,--build-id=none -Wl,-z,noexecstack -Wl,-e,FastPathEntry
  -Wl,-T,${CMAKE_CURRENT_SOURCE_DIR}/fast_path/handler.ld)
set_target_properties(fast_path_code PROPERTIES UNITY_BUILD OFF
  RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}
  LINK_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/fast_path/handler.ld)
add_custom_command(OUTPUT fast_path_code.bin DEPENDS fast_path_code
  COMMAND ${CMAKE_OBJCOPY} -O binary -j .text $<TARGET_FILE:fast_path_code>
          fast_path_code.bin)
set_source_files_properties(fast_path/handler_blob.S PROPERTIES
  COMPILE_DEFINITIONS
    "SSI_FAST_PATH_CODE=\"${CMAKE_CURRENT_BINARY_DIR}/fast_path_code.bin\""
  OBJECT_DEPENDS ${CMAKE_CURRENT_BINARY_DIR}/fast_path_code.bin)

ssi_library(fs_away
  SOURCES file_table.cc away/remote_files.cc cache/node_cache.cc
          away/file_calls.cc away/file_calls_control.cc
          away/file_calls_fds.cc away/file_server.cc
          away/local_files.cc away/path_operations.cc away/path_calls.cc
          away/open_locally.cc away/file_data_client.cc away/readahead_buffer.cc
          away/served_file.cc away/home_file_fetcher.cc away/file_mapper.cc
          away/shared_paths.cc fast_path/syscall_patcher.cc
          fast_path/handler_blob.S fast_path/fast_path.cc
          fast_path/fast_path_directories.cc fast_path/deferred_opens.cc
          fast_path/unwind.cc fast_path/write_ring.cc
          away/file_calls_order.cc order/access_order.cc order/fences.cc
          order/call_effects.cc
  ALONE away/path_operations.cc away/path_calls.cc
  DEPS ssi::base ssi::process ssi::proto ssi::fs_shared ssi::supervisor ssi::migration
       PkgConfig::fuse3)

ssi_library(fs_home
  SOURCES cache/cached_reads.cc cache/cached_version.cc cache/home_cache.cc
          cache/nfs_attributes.cc
          home/change_monitor.cc home/directory_watchers.cc
          home/home_files.cc home/job_directories.cc
          home/write_behind.cc home/map_replies.cc
          home/fd_table_cache.cc
          home/open_files.cc home/file_data_server.cc home/async_writer.cc
          home/path_state.cc
          route/file_route.cc route/routed_file.cc route/routed_call.cc
          route/cause_text.cc route/file_router.cc route/forwarded_calls.cc
          route/slow_files.cc
          mapped/file_versions.cc mapped/file_view.cc mapped/file_writers.cc
          mapped/kept_file.cc mapped/mapped_files.cc
  DEPS ssi::base ssi::process ssi::proto ssi::fs_shared ssi::supervisor ssi::migration)
