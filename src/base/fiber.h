// Runs sequential code that may wait long on a stack of its own, so that the
// event loop goes on meanwhile. The steps of a migration use it: they cannot
// run in another thread, because ptrace(2) is bound to this one.
#ifndef SSI_BASE_FIBER_H_
#define SSI_BASE_FIBER_H_

#include <functional>
#include <memory>
#include <vector>

#include "base/loop.h"
#include "base/result.h"

namespace ssi {

// The work is suspended only where it calls Yield() or YieldIfDue(). Meanwhile
// its owner must pass each event that touches the same state to After(), or
// call Finish() first. Either gives the order of a blocking call.
//
// Owner:   one migrating process.
// Threads: event loop thread only.
class Fiber {
 public:
  explicit Fiber(Loop& loop);
  ~Fiber();
  Fiber(const Fiber&) = delete;
  Fiber& operator=(const Fiber&) = delete;

  // Starts `work` at once, after finishing any earlier one. `then` runs on the
  // ordinary stack, and before this returns unless the work is suspended.
  void Run(std::function<Status()> work,
           std::function<void(const Status&)> then);
  [[nodiscard]] bool IsSuspended() const { return state_ == State::kSuspended; }
  // Calls `action` as soon as no work is suspended; perhaps at once.
  void After(std::function<void()> action);
  // Continues suspended work now, rather than at its next poll.
  void Resume();
  // Blocks until no work is suspended.
  void Finish();
  // Like Finish(), but drops all callbacks.
  void Abandon();

  // ---- for the work, and code that may be part of one ----
  [[nodiscard]] static bool CanYield();
  // Suspends the work for a moment, between two polls. Requires CanYield().
  static void Yield();
  // Gives the event loop a turn if the work has run for some milliseconds.
  static void YieldIfDue();

 private:
  enum class State : std::uint8_t { kIdle, kRunning, kSuspended, kFinishing };
  struct Context;

  static void Main();
  void Enter(State state);
  void Suspend(Nanos delay);

  State state_ = State::kIdle;
  std::unique_ptr<Context> context_;
  std::function<Status()> work_;
  std::function<void(const Status&)> then_;
  Status result_;
  std::vector<std::function<void()>> deferred_;
  Nanos started_{};
  Nanos entered_{};
  Timer timer_;
};

}  // namespace ssi

#endif  // SSI_BASE_FIBER_H_
