ssi_library(supervisor
  SOURCES call_payload.cc call_table.cc call_tally.cc file_filter.cc file_use.cc
          shared_memory.cc filter.cc filter_tail.cc guest_memory.cc ipc_args.cc
          killable_wait.cc lay_out.cc lay_out_messages.cc lay_out_parts.cc
          marshal_in.cc marshal_out.cc message_replies.cc message_requests.cc
          notifications.cc option_args.cc pieces.cc process_memory.cc
          request_ipc.cc request_parts.cc request_structs.cc table_docs.cc
          protection_cache.cc table_labels.cc transfers.cc
  DEPS ssi::balancer ssi::base ssi::process PkgConfig::libseccomp)
