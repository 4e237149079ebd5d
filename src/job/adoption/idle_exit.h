#ifndef SSI_JOB_ADOPTION_IDLE_EXIT_H_
#define SSI_JOB_ADOPTION_IDLE_EXIT_H_

#include <cstdint>
#include <functional>
#include <memory>

#include "base/clock.h"
#include "base/loop.h"
#include "base/result.h"

namespace ssi {

// For how long a home supervisor stays whose processes were there before it,
// and go on after it. It ends only while all of them are at home: when nobody
// has wanted it for a while, or when it is told to (SIGTERM, SIGINT), for which
// they are brought there.
//
// Owner:   the job.
// Threads: the loop's.
class IdleExit {
 public:
  enum class Use : std::uint8_t {
    kNone,     // nobody can ask for it, or nothing is left to ask about
    kIfAsked,  // another one can take its place at any time
    kForGood,  // it is their parent
  };
  struct Hooks {
    std::function<bool()> all_home;  // and untraced
    std::function<Use()> use;
    std::function<void()> bring_home;
    std::function<void()> hung_up;  // SIGHUP
    std::function<void()> end;      // once
  };
  enum class State : std::uint8_t { kServes, kLetsGo, kParts };

  // Those signals are blocked.
  static Result<std::unique_ptr<IdleExit>> Begin(Loop& loop, const Clock& clock,
                                               Hooks hooks);

  [[nodiscard]] State state() const { return state_; }
  // Somebody has asked about a process, and may again.
  void OnAsked();

 private:
  IdleExit(Loop& loop, const Clock& clock, Hooks hooks);
  void OnSignal(int signal);
  void Look();

  const Clock& clock_;
  Hooks hooks_;
  State state_ = State::kServes;
  Nanos wanted_{};  // until then
  Nanos pause_{};   // before what has not come home is asked again
  Timer timer_;
  std::unique_ptr<SignalSource> signals_;
};

}  // namespace ssi

#endif  // SSI_JOB_ADOPTION_IDLE_EXIT_H_
