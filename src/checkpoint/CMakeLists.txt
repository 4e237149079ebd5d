# The init process of a job's namespaces: freestanding, embedded below.
add_executable(job_init space/job_init.S)
target_link_options(job_init PRIVATE
  -nostdlib -static -no-pie -Wl,--build-id=none -Wl,-z,noexecstack -s)
set_target_properties(job_init PROPERTIES
  RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})

# A module that criu loads. Embedded below as data, not linked into ssi.
add_library(hidden_areas MODULE criu/hidden_areas_module.cc
  criu/hidden_traps_module.cc criu/served_pages_module.cc
  criu/unmapped_owners_module.cc)
target_link_libraries(hidden_areas PRIVATE ssi_flags)
target_compile_options(hidden_areas PRIVATE
  -fno-exceptions -fno-rtti -fvisibility=hidden)
target_link_options(hidden_areas PRIVATE -Wl,--as-needed -s)
set_target_properties(hidden_areas PROPERTIES
  PREFIX "" LIBRARY_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})

ssi_messages(checkpoint_messages criu_images.proto criu_rpc.proto manifest.proto
  undo.proto)

ssi_library(checkpoint COLD
  SOURCES
    processes/proc_overlay.cc
    processes/start_times.cc
    checkpoint.cc
    checkpoint_options.cc
    sockets/connections.cc
    memory/conversion_plan.cc
    memory/conversions.cc memory/outside_sharers.cc memory/queued_files.cc
    sockets/queued_fds.cc
    files/copy_file.cc
    files/compare_files.cc
    files/store_paths.cc
    files/working_directory.cc
    files/saved_outputs.cc
    files/client_caches.cc
    criu/criu_client.cc
    criu/adapt_images.cc
    criu/criu_messages.cc
    store/draft.cc
    files/directory_prescan.cc
    criu/find_criu.cc
    criu/ghost_files.cc
    criu/ghost_pages.cc
    files/find_files.cc
    files/directory_contents.cc
    store/directories.cc
    space/fork_into.cc
    files/held_locks.cc
    files/task_files.cc
          files/local_files.cc
    processes/held_process.cc
    criu/hidden_areas.cc
    criu/hidden_areas_blob.S
    processes/zombie_status.cc
    obstacles.cc
    criu/orphans.cc
    criu/expired_timers.cc
    objects/event_fds.cc
    objects/job_fds.cc
    objects/inotify.cc
    objects/shared_segments.cc
    objects/kernel_objects.cc
    objects/pipes.cc
    objects/relinked_files.cc
    objects/replace_description.cc
    objects/system_v.cc
    objects/temporary_xattrs.cc
    objects/timer_fds.cc
    objects/unnamed_files.cc
    processes/save_masks.cc
    processes/sessions.cc
    sockets/datagram_queue.cc
    sockets/udp_queues.cc
    sockets/unix_sockets.cc
    sockets/unix_table.cc
    files/job_files.cc
    space/job_init_blob.S
    space/job_namespaces.cc
    memory/fork_snapshot.cc
    memory/fork_snapshot_code.S
    criu/kerndat_cache.cc
    files/kept_programs.cc
    files/keep_inputs.cc
    files/open_paths.cc
    files/rollback_backup.cc
    files/sparse_files.cc
    processes/cpu_use.cc
    space/graft.cc
    space/containers.cc
    space/io_uring_filter.cc
          space/nscd.cc
    memory/snapshot_pages.cc
    memory/memory_refill.cc
    memory/refill_plan.cc
    memory/saved_processes.cc
    memory/rss_limit.cc
    memory/snapshot_room.cc
    pages/avx2_hashes.cc
    pages/compaction.cc
    pages/frame_codec.cc
    pages/pack_file.cc
    pages/page_index.cc
    pages/page_pipeline.cc
    pages/page_reader.cc
    pages/page_runs.cc
    pages/page_writer.cc
    files/suspended_leases.cc
    machine.cc
    manifest.cc
    memory/job_pre_copy.cc
    files/needed_files.cc
    files/other_entries.cc
    files/other_writers.cc
    streams/pty_buffers.cc
    criu/scoped_env_var.cc
    store/packing.cc
    criu/pagemap.cc
    criu/prepared_dump.cc
    criu/prepared_restore.cc
    processes/process_facts.cc
    processes/process_tree.cc
    streams/pump.cc
    restart.cc
    files/roll_back.cc
    files/renamed_files.cc
    processes/resource_limits.cc
    store/job_lock.cc
    store/layout.cc
    store/checkpoint_zero.cc
    store/obstacle_note.cc
    files/save_files.cc
    streams/saved_streams.cc
    store/scratch_directory.cc
    streams/settled_streams.cc
    files/restore_programs.cc
    space/time_namespace.cc
    space/namespace_criu_launcher.cc
    processes/stopped_calls.cc
    processes/stopped_job.cc
    processes/stop_notices.cc
    store/store.cc
    streams/streams.cc
    sockets/tcp_backlog.cc
    sockets/tcp_bytes.cc
    sockets/tcp_connect.cc
    sockets/tcp_delivery.cc
    sockets/tcp_senders.cc
    sockets/tcp_restore.cc
    sockets/tcp_ports.cc
    sockets/tcp_listeners.cc
    sockets/former_addresses.cc
    sockets/pending_answers.cc
    sockets/tcp_save.cc
    sockets/tcp_socket.cc
    streams/terminal.cc
    processes/timed_waits.cc
    self_test.cc
    processes/parked_threads.cc
    files/node_entries.cc
    objects/directory_listings.cc
    criu/executable_files.cc
    criu/mapping_view.cc
    criu/record_locks.cc
    criu/reservations.cc
    criu/saved_tree.cc
    files/lock_purpose.cc
    memory/seals.cc
    processes/personalities.cc
    files/permissions.cc
    files/saved_permissions.cc
    files/idle_databases.cc
    processes/awaited_files.cc
    sockets/idle_connections.cc
    sockets/tcp_activity.cc
    sockets/lost_connections.cc
    sockets/outgoing_connections.cc
  ALONE pages/avx2_hashes.cc
  DEPS ssi::base ssi::checkpoint_messages ssi::fs_shared ssi::process ssi::waits
       ssi::memory ssi::tracer PkgConfig::libxxhash PkgConfig::libzstd)
set_source_files_properties(pages/avx2_hashes.cc PROPERTIES
  COMPILE_OPTIONS "-O2;-mavx2" COMPILE_DEFINITIONS XXH_INLINE_ALL
  SKIP_PRECOMPILE_HEADERS ON)
set_source_files_properties(space/job_init_blob.S PROPERTIES
  COMPILE_DEFINITIONS "SSI_JOB_INIT=\"${CMAKE_CURRENT_BINARY_DIR}/job_init\""
  OBJECT_DEPENDS ${CMAKE_CURRENT_BINARY_DIR}/job_init)
set_source_files_properties(criu/hidden_areas_blob.S PROPERTIES
  COMPILE_DEFINITIONS
    "SSI_HIDDEN_AREAS=\"${CMAKE_CURRENT_BINARY_DIR}/hidden_areas.so\""
  OBJECT_DEPENDS ${CMAKE_CURRENT_BINARY_DIR}/hidden_areas.so)
add_dependencies(ssi_checkpoint job_init hidden_areas)
