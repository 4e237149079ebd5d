#ifndef SSI_JOB_WHOLE_GATHERING_H_
#define SSI_JOB_WHOLE_GATHERING_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/loop.h"
#include "base/result.h"
#include "checkpoint/manifest.pb.h"
#include "deputy/deputy.h"
#include "stand_in/held_wait.h"

namespace ssi {

// Brings all processes of a job home, so that all of it can be stopped there at
// once, and sends them back to where they were.
//
// Owner:      whoever wants the job together.
// Threads:    the loop's, which is the tracer.
// Invariants: when it says that they are together, none is away, on its way or
//             traced; that holds until LetGo() if nobody else moves them.
// Errors:     kRetry with the process that did not come in time. Those that did
//             go back then.
class Gathering {
 public:
  // `deputies`: of all processes that are or were away.
  using Deputies = std::function<std::vector<Deputy*>()>;
  Gathering(Loop& loop, const Clock& clock, std::string home,
            Deputies deputies);
  ~Gathering() = default;
  Gathering(const Gathering&) = delete;
  Gathering& operator=(const Gathering&) = delete;
  Gathering(Gathering&&) = delete;
  Gathering& operator=(Gathering&&) = delete;

  // `then` comes once, from the loop.
  void Begin(const std::string& reason, std::function<void(Status)> then);
  // They go back.
  void LetGo();
  // All processes are at home, and nobody traces them, just now.
  [[nodiscard]] bool AreTogether() const;
  // From Begin() to LetGo(), or to an error.
  [[nodiscard]] bool Holds() const { return state_ != State::kFree; }
  // Threads that were traced for a wait have begun it anew: in what was noted
  // of waits, theirs end when they would have.
  void KeepEnds(checkpoint::Manifest& about) const;

 private:
  enum class State {
    kFree,
    kCalling,
    kTogether,
  };

  void Look();
  void Call(Deputy& deputy);

  Loop& loop_;
  const Clock& clock_;
  std::string home_;
  Deputies deputies_;
  State state_ = State::kFree;
  std::string reason_;
  std::function<void(Status)> then_;
  Nanos began_{};
  std::map<HostPid, std::string> places_;  // where those were that were called
  std::map<HostPid, bool> called_;         // whether it has not answered yet
  std::map<HostPid, WaitLeft> waits_;      // of threads that were let go
  std::string obstacle_;                   // the last that one has said
  Timer timer_;
  // A process may answer when this is gone.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace ssi

#endif  // SSI_JOB_WHOLE_GATHERING_H_
