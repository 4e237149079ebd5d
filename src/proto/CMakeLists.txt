# Generated protobuf code is a separate target, without our warning flags.
add_library(ssi_wire STATIC)
add_library(ssi::wire ALIAS ssi_wire)
ssi_cold(ssi_wire)
target_link_libraries(ssi_wire PUBLIC protobuf::libprotobuf ssi_sanitize)
target_include_directories(ssi_wire SYSTEM PUBLIC ${PROJECT_BINARY_DIR}/src)
# "proto/wire.pb.h"; .proto files import each other by bare name.
file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/src/proto)
# No unity build: the generated files define the same file-local names.
set_target_properties(ssi_wire PROPERTIES UNITY_BUILD OFF)
protobuf_generate(TARGET ssi_wire LANGUAGE cpp
  PROTOS ${CMAKE_CURRENT_SOURCE_DIR}/check.proto
         ${CMAKE_CURRENT_SOURCE_DIR}/control.proto
         ${CMAKE_CURRENT_SOURCE_DIR}/files.proto
         ${CMAKE_CURRENT_SOURCE_DIR}/gossip.proto
         ${CMAKE_CURRENT_SOURCE_DIR}/image.proto
         ${CMAKE_CURRENT_SOURCE_DIR}/monitor.proto
         ${CMAKE_CURRENT_SOURCE_DIR}/page.proto
         ${CMAKE_CURRENT_SOURCE_DIR}/session.proto
         ${CMAKE_CURRENT_SOURCE_DIR}/whole.proto
         ${CMAKE_CURRENT_SOURCE_DIR}/wire.proto
  PROTOC_OUT_DIR ${PROJECT_BINARY_DIR}/src/proto)

ssi_library(proto
  SOURCES address.cc blocking_wire.cc bulk_message.cc bulk_stream.cc channel.cc
          channel_core.cc connect.cc control_link.cc control_message.cc
          datagram.cc stall_detector.cc datagram_socket.cc dial.cc
          find_daemon.cc frame_reader.cc greeting.cc key.cc key_line.cc
          retransmit_buffer.cc listen.cc message.cc preamble.cc queued_wire.cc
          session_context.cc socket.cc shared_channel.cc slow_link.cc
          resumable_channel.cc tls.cc tls_session.cc stream_scheduler.cc
          wire_bio.cc
  ALONE datagram.cc greeting.cc preamble.cc
  DEPS ssi::base ssi::wire OpenSSL::SSL)
