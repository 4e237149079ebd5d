// Detects TCP connections whose output is not being acknowledged, as with a
// path MTU black hole. Uses the SIOCOUTQ and SIOCOUTQNSD ioctls. Called by
// Channel and BlockingWire.
#ifndef SSI_PROTO_STALL_DETECTOR_H_
#define SSI_PROTO_STALL_DETECTOR_H_

#include <cstdint>
#include <optional>

#include "base/clock.h"

namespace ssi::proto {

// State of a TCP send queue.
struct Sent {
  std::uint64_t acknowledged = 0;  // bytes
  bool under_way = false;          // some transmitted bytes are unacknowledged
};
// Queries a socket to which `given` bytes have been written in total. Returns
// nullopt if it is not a TCP socket.
std::optional<Sent> QuerySendQueue(int socket, std::uint64_t given);

// A path MTU black hole drops large packets but passes small ones, so the peer
// looks alive while it waits forever. This class therefore monitors the output
// as well. A peer that merely does not read is not a stall: that data is either
// acknowledged or not yet transmitted.
//
// Owner:      one connection; a plain value without a clock.
// Invariants: a late sample restarts the measurement, because the caller itself
//             was stalled.
class StallDetector {
 public:
  // Takes a sample at `now`. `heard` is the time of the last input from the
  // peer. Returns true if no data in flight was acknowledged for `limit`, or
  // for a shorter time during which input kept arriving.
  bool HasFailed(const Sent& sent, Nanos now, Nanos heard, Nanos limit);

 private:
  std::uint64_t acknowledged_ = 0;
  Nanos sampled_at_{};
  Nanos since_{};      // start of the current stall
  Nanos heard_for_{};  // part of the stall with input from the peer
};

}  // namespace ssi::proto

#endif  // SSI_PROTO_STALL_DETECTOR_H_
