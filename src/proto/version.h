// Version of the protocol between nodes. Checked in the connection
// preamble, in datagrams, and by `ssictl up`.
#ifndef SSI_PROTO_VERSION_H_
#define SSI_PROTO_VERSION_H_

#include <cstdint>

namespace ssi::proto {

// Both sides must have the same. Increment it in any commit that changes:
//  - the layout of a frame or of a call's arguments (frame.h and its users),
//  - the meaning of an existing message or frame type, or when it may be sent,
//  - the format of a process image,
//  - how a key or a TLS identity is derived (key.h, tls.h).
// No increment is needed for an optional protobuf field that old peers may
// ignore, or for a frame type that is sent only if the peer's Hello announced
// support. The preamble layout never changes, so that a mismatch can be named.
//
// A daemon also serves the supervisors of jobs that earlier releases started
// (node/hosting/releases.h), so the messages of control.proto may only grow.
#ifdef SSI_TEST_PROTOCOL  // tests build an ssid with another version
inline constexpr std::uint16_t kVersion = SSI_TEST_PROTOCOL;
#else
inline constexpr std::uint16_t kVersion = 13;
#endif

}  // namespace ssi::proto

#endif  // SSI_PROTO_VERSION_H_
