#ifndef SSI_REMOTE_CALLS_SIGNAL_STARVATION_H_
#define SSI_REMOTE_CALLS_SIGNAL_STARVATION_H_

#include "base/clock.h"

namespace ssi {

// Detects a thread that does little but run signal handlers. Each rt_sigreturn
// waits for home, so with signals more frequent than round trips the next one
// is always there first.
//
// Owner: the thread's AwayCalls. Pure.
class SignalStarvation {
 public:
  // A handler returns; `is_overtaken` if the next signal is already pending.
  // True if that has been the rule for a while.
  bool OnReturn(Nanos now, bool is_overtaken) {
    constexpr Nanos kWindow = std::chrono::milliseconds(500);
    constexpr int kMinReturns = 8;
    if (returns_++ == 0) {
      began_ = now;
    }
    overtaken_ += is_overtaken ? 1 : 0;
    if (now - began_ < kWindow || returns_ < kMinReturns) {
      return false;
    }
    const bool starves = 10 * overtaken_ > 9 * returns_;
    *this = {};
    return starves;
  }

 private:
  Nanos began_{};
  int returns_ = 0;
  int overtaken_ = 0;
};

}  // namespace ssi

#endif  // SSI_REMOTE_CALLS_SIGNAL_STARVATION_H_
