// Smoothed estimate of the round-trip time (RTT) to another node. Used by the
// load balancer (balancer/costs.h).
#ifndef SSI_BASE_ROUND_TRIP_H_
#define SSI_BASE_ROUND_TRIP_H_

#include <chrono>

#include "base/clock.h"

namespace ssi {

// A shorter sample replaces the estimate at once; a longer one is averaged in.
// Time above the network latency is mostly spent waiting for a CPU.
class RoundTrip {
 public:
  void Add(Nanos time, Nanos now) {
    constexpr int kNewPart = 8;  // as in TCP (RFC 6298)
    time_ = !known() || time < time_ ? time : time_ + (time - time_) / kNewPart;
    at_ = now;
  }
  [[nodiscard]] bool known() const { return at_ != Nanos(0); }
  [[nodiscard]] Nanos time() const { return time_; }
  [[nodiscard]] Nanos at() const { return at_; }  // latest sample's time

 private:
  Nanos time_{};
  Nanos at_{};
};

}  // namespace ssi

#endif  // SSI_BASE_ROUND_TRIP_H_
