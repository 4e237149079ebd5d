# The gate's code: freestanding, never sanitized, embedded below.
add_executable(gate_code gate/code.cc gate/code_entry.S)
target_include_directories(gate_code PRIVATE ${PROJECT_SOURCE_DIR}/src)
target_compile_options(gate_code PRIVATE
  $<$<COMPILE_LANGUAGE:CXX>:-O2;-ffreestanding;-fno-exceptions;-fno-rtti>
  $<$<COMPILE_LANGUAGE:CXX>:-fno-stack-protector;-mgeneral-regs-only>
  $<$<COMPILE_LANGUAGE:CXX>:-fno-jump-tables;-fpie;-fvisibility=hidden>
  $<$<COMPILE_LANG_AND_ID:CXX,GNU>:-fno-tree-loop-distribute-patterns>
  $<$<COMPILE_LANGUAGE:CXX>:-fno-asynchronous-unwind-tables;-fcf-protection=none>
  -fno-lto -Wall -Wextra)
target_link_options(gate_code PRIVATE -nostdlib -static -no-pie
  -Wl,--build-id=none -Wl,-z,noexecstack -Wl,-e,GateEntry
  -Wl,-T,${CMAKE_CURRENT_SOURCE_DIR}/gate/code.ld)
set_target_properties(gate_code PROPERTIES UNITY_BUILD OFF
  RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}
  LINK_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/gate/code.ld)
add_custom_command(OUTPUT gate_code.bin DEPENDS gate_code
  COMMAND ${CMAKE_OBJCOPY} -O binary -j .text $<TARGET_FILE:gate_code>
          gate_code.bin)
set_source_files_properties(gate/code_blob.S PROPERTIES
  COMPILE_DEFINITIONS
    "SSI_GATE_CODE=\"${CMAKE_CURRENT_BINARY_DIR}/gate_code.bin\""
  OBJECT_DEPENDS ${CMAKE_CURRENT_BINARY_DIR}/gate_code.bin)

ssi_library(files_away
  SOURCES file_table.cc away/away_files.cc away/borrowed_files.cc
          away/file_calls.cc away/file_calls_numbers.cc
          away/file_server.cc away/local_files.cc
          away/name_actions.cc away/name_calls.cc away/open_here.cc
          away/page_source.cc away/read_window.cc away/served_file.cc
          away/home_bytes.cc away/file_mapper.cc
          away/shared_names.cc gate/call_places.cc gate/code_blob.S
          gate/gate.cc gate/gate_names.cc gate/untold_files.cc gate/way_out.cc
          gate/write_ring.cc
  ALONE away/name_actions.cc away/name_calls.cc
  DEPS ssi::base ssi::process ssi::proto ssi::fs ssi::supervisor ssi::migration
       PkgConfig::fuse3)

ssi_library(files_home
  SOURCES home/change_monitor.cc home/directory_watchers.cc
          home/home_files.cc home/job_folders.cc
          home/late_writes.cc home/lent_files.cc home/map_replies.cc
          home/open_files.cc home/page_giver.cc home/posted_writer.cc
          home/process_names.cc home/takes_bytes.cc
  DEPS ssi::base ssi::process ssi::proto ssi::fs ssi::supervisor ssi::migration
       ssi::stand_in)
