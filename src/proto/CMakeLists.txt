ssi_messages(wire check.proto control.proto files.proto gossip.proto image.proto
  monitor.proto page.proto session.proto whole.proto wire.proto)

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
