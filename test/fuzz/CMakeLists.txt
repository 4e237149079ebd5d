# libFuzzer targets, for clang (scripts/fuzz).
add_executable(datagram_fuzz datagram_fuzz.cc
               ${PROJECT_SOURCE_DIR}/src/node/membership/gossip_wire.cc
               ${PROJECT_SOURCE_DIR}/src/node/membership/reachable_address.cc)
target_link_libraries(datagram_fuzz PRIVATE ssi::balancer ssi::proto ssi_flags)
target_link_options(datagram_fuzz PRIVATE -fsanitize=fuzzer)
