ssi_test(proto_test LABEL unit TIMEOUT 300 HAS_LONG
  SOURCES unit/proto/bench_test.cc unit/proto/bulk_stream_test.cc
          unit/proto/channel_end_test.cc unit/proto/channel_test.cc
          unit/proto/connect_test.cc unit/proto/control_message_test.cc
          unit/proto/stall_detector_test.cc unit/proto/dial_test.cc
          unit/proto/datagram_test.cc unit/proto/frame_reader_test.cc
          unit/proto/greeting_test.cc unit/proto/hostile_peer_test.cc
          unit/proto/key_test.cc unit/proto/retransmit_rules_test.cc
          unit/proto/retransmit_buffer_test.cc unit/proto/message_test.cc
          unit/proto/preamble_test.cc unit/proto/support.cc
          unit/proto/tls_test.cc unit/proto/stream_scheduler_test.cc
  DEPS ssi::proto ssi_test_support)
ssi_test(slow_way_test LABEL unit
  SOURCES unit/proto/slow_link_test.cc
  DEPS ssi::proto)
ssi_test(key_line_test LABEL unit
  SOURCES unit/proto/key_line_test.cc
  DEPS ssi::proto)
