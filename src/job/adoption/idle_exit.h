// Decides when the home supervisor of adopted processes exits: after it has
// been idle for a while, or on SIGTERM or SIGINT (signalfd(2)). HomeSupervisor
// uses it when there is no front end.
#ifndef SSI_JOB_ADOPTION_IDLE_EXIT_H_
#define SSI_JOB_ADOPTION_IDLE_EXIT_H_

#include <cstdint>
#include <functional>
#include <memory>

#include "base/clock.h"
#include "base/loop.h"
#include "base/result.h"

namespace ssi {

// The processes outlive the supervisor, so it exits only while all of them are
// at home. On a signal it brings them home first.
//
// Owner:   HomeSupervisor.
// Threads: event loop thread only.
class IdleExit {
 public:
  enum class Use : std::uint8_t {
    kNone,       // no daemon, or the adopted process is gone
    kOnDemand,   // a new supervisor can replace it at any time
    kPermanent,  // it is the parent of the processes
  };
  struct Hooks {
    std::function<bool()> all_home;  // and untraced
    std::function<Use()> use;
    std::function<void()> bring_home;
    std::function<void()> hung_up;  // SIGHUP
    std::function<void()> end;      // called once
  };
  enum class State : std::uint8_t { kServing, kDraining, kExiting };

  // The caller must have blocked SIGTERM, SIGINT and SIGHUP.
  static Result<std::unique_ptr<IdleExit>> Begin(Loop& loop, const Clock& clock,
                                                 Hooks hooks);

  [[nodiscard]] State state() const { return state_; }
  // Postpones the exit after a request, since more may follow.
  void OnAsked();

 private:
  IdleExit(Loop& loop, const Clock& clock, Hooks hooks);
  void OnSignal(int signal);
  void Look();

  const Clock& clock_;
  Hooks hooks_;
  State state_ = State::kServing;
  Nanos wanted_{};  // earliest time for an idle exit
  Nanos pause_{};   // before the next bring_home attempt
  Timer timer_;
  std::unique_ptr<SignalSource> signals_;
};

}  // namespace ssi

#endif  // SSI_JOB_ADOPTION_IDLE_EXIT_H_
