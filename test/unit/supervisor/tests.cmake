ssi_test(supervisor_test LABEL unit
  SOURCES unit/supervisor/allocation_test.cc
          unit/supervisor/call_table_test.cc
          unit/supervisor/call_tally_test.cc
          unit/supervisor/class_test.cc
          unit/supervisor/differential_test.cc
          unit/supervisor/file_filter_test.cc
          unit/supervisor/file_use_test.cc
          unit/supervisor/filter_test.cc
          unit/supervisor/hostile_parts_test.cc
          unit/supervisor/hostile_ipc_test.cc
          unit/supervisor/hostile_test.cc
          unit/supervisor/ioctl_test.cc
          unit/supervisor/kernel_abi_test.cc
          unit/supervisor/marshal_test.cc
          unit/supervisor/payload_test.cc
          unit/supervisor/pieces_test.cc
          unit/supervisor/process_memory_test.cc
          unit/supervisor/round_trip_attributes_test.cc
          unit/supervisor/round_trip_data_test.cc
          unit/supervisor/round_trip_files_test.cc
          unit/supervisor/round_trip_messages_test.cc
          unit/supervisor/round_trip_ipc_test.cc
          unit/supervisor/round_trip_others_test.cc
          unit/supervisor/round_trip_process_test.cc
          unit/supervisor/round_trip_sockets_test.cc
          unit/supervisor/round_trip_wait_test.cc
          unit/supervisor/killable_wait_test.cc
  DEPS ssi::supervisor)
