# The init of a job's space: freestanding, embedded below.
add_executable(job_init job_init.S)
target_link_options(job_init PRIVATE
  -nostdlib -static -no-pie -Wl,--build-id=none -Wl,-z,noexecstack -s)
set_target_properties(job_init PROPERTIES
  RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})

# What criu loads, embedded below; it is no part of our programs.
add_library(hidden_areas MODULE hidden_areas_module.cc)
target_link_libraries(hidden_areas PRIVATE ssi_flags)
target_compile_options(hidden_areas PRIVATE
  -fno-exceptions -fno-rtti -fvisibility=hidden)
target_link_options(hidden_areas PRIVATE -Wl,--as-needed -s)
set_target_properties(hidden_areas PROPERTIES
  PREFIX "" LIBRARY_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})

# Generated protobuf code: a target of its own, without our warnings.
add_library(ssi_checkpoint_messages STATIC)
add_library(ssi::checkpoint_messages ALIAS ssi_checkpoint_messages)
ssi_cold(ssi_checkpoint_messages)
target_link_libraries(ssi_checkpoint_messages
                      PUBLIC protobuf::libprotobuf ssi_sanitize)
target_include_directories(ssi_checkpoint_messages
                           SYSTEM PUBLIC ${PROJECT_BINARY_DIR}/src)
file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/src/checkpoint)
set_target_properties(ssi_checkpoint_messages PROPERTIES UNITY_BUILD OFF)
protobuf_generate(TARGET ssi_checkpoint_messages LANGUAGE cpp
  PROTOS ${CMAKE_CURRENT_SOURCE_DIR}/criu_images.proto
         ${CMAKE_CURRENT_SOURCE_DIR}/criu_rpc.proto
         ${CMAKE_CURRENT_SOURCE_DIR}/manifest.proto
  PROTOC_OUT_DIR ${PROJECT_BINARY_DIR}/src/checkpoint)

ssi_library(checkpoint COLD
  SOURCES
    adopted_strays.cc
    checkpoint.cc
    compressor.cc
    connections.cc
    conversion_plan.cc
    conversions.cc
    copy_file.cc
    criu_client.cc
    criu_messages.cc
    draft.cc
    early_look.cc
    find_criu.cc
    find_files.cc
    folder_contents.cc
    folders.cc
    fork_into.cc
    held_locks.cc
    held_process.cc
    hidden_areas.cc
    hidden_areas_blob.S
    hidden_ends.cc
    hindrances.cc
    job_files.cc
    job_init_blob.S
    job_space.cc
    keeper.cc
    keeper_code.S
    kept_answers.cc
    kept_programs.cc
    large_areas.cc
    last_sleep.cc
    late_pages.cc
    lent_leases.cc
    machine.cc
    manifest.cc
    memory_frames.cc
    memory_receiver.cc
    memory_sender.cc
    memory_store.cc
    needed_files.cc
    other_entries.cc
    other_writers.cc
    own_terminals.cc
    own_variable.cc
    packing.cc
    pagemap.cc
    prepared_dump.cc
    prepared_restore.cc
    process_facts.cc
    process_tree.cc
    pump.cc
    restart.cc
    roll_back.cc
    running_copy.cc
    save_files.cc
    saved_streams.cc
    scratch_folder.cc
    settled_streams.cc
    shown_programs.cc
    space_clocks.cc
    space_place.cc
    still_job.cc
    stop_notices.cc
    store.cc
    streams.cc
    tcp_bytes.cc
    tcp_connect.cc
    tcp_join.cc
    tcp_ports.cc
    tcp_save.cc
    tcp_socket.cc
    terminal.cc
    timed_waits.cc
    trial.cc
  DEPS ssi::base ssi::checkpoint_messages ssi::fs ssi::process PkgConfig::libzstd)
set_source_files_properties(job_init_blob.S PROPERTIES
  COMPILE_DEFINITIONS "SSI_JOB_INIT=\"${CMAKE_CURRENT_BINARY_DIR}/job_init\""
  OBJECT_DEPENDS ${CMAKE_CURRENT_BINARY_DIR}/job_init)
set_source_files_properties(hidden_areas_blob.S PROPERTIES
  COMPILE_DEFINITIONS
    "SSI_HIDDEN_AREAS=\"${CMAKE_CURRENT_BINARY_DIR}/hidden_areas.so\""
  OBJECT_DEPENDS ${CMAKE_CURRENT_BINARY_DIR}/hidden_areas.so)
add_dependencies(ssi_checkpoint job_init hidden_areas)
