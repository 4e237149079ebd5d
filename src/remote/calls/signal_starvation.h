// Detects a guest thread that does little but run signal handlers. AwayCalls
// feeds it every rt_sigreturn and recalls the process if the thread starves.
#ifndef SSI_REMOTE_CALLS_SIGNAL_STARVATION_H_
#define SSI_REMOTE_CALLS_SIGNAL_STARVATION_H_

#include "base/clock.h"

namespace ssi {

// Each rt_sigreturn waits for home, so if signals are more frequent than round
// trips, the next one is always pending already.
//
// Owner: the thread's AwayCalls. Does no I/O.
class SignalStarvation {
 public:
  // Records a handler's return; `is_overtaken` if the next signal is already
  // pending. Returns true if that has almost always been so for a while.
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
