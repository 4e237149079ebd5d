// Migrates all processes of a job home, so that the whole job can be stopped at
// once, and afterwards sends them back to their nodes. Used by Halt
// (job_quiescer.h).
#ifndef SSI_JOB_SAVE_GATHERING_H_
#define SSI_JOB_SAVE_GATHERING_H_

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
#include "supervisor/waits/held_wait.h"

namespace ssi {

// Owner:      `Halt`.
// Threads:    event loop thread only, which is the tracer.
// Invariants: once Begin() reports success, no process is remote, migrating or
//             traced. This holds until LetGo(), unless other code migrates one.
// Errors:     kRetry, naming the process that did not arrive in time. The
//             others are then sent back.
class Gathering {
 public:
  // Returns the deputies of all processes that are or were remote.
  using Deputies = std::function<std::vector<Deputy*>()>;
  Gathering(Loop& loop, const Clock& clock, std::string home, Deputies deputies,
            std::function<bool()> release_held);
  ~Gathering() = default;
  Gathering(const Gathering&) = delete;
  Gathering& operator=(const Gathering&) = delete;
  Gathering(Gathering&&) = delete;
  Gathering& operator=(Gathering&&) = delete;

  // `then` is called once, from the event loop.
  void Begin(const std::string& reason, std::function<void(Status)> then);
  // Sends the processes back to their previous nodes.
  void LetGo();
  // Returns whether all processes are currently at home and untraced.
  [[nodiscard]] bool AreAllHome() const;
  // True from Begin() until LetGo() or an error.
  [[nodiscard]] bool Holds() const { return state_ != State::kFree; }
  // Corrects the wait deadlines in `about`. Threads that were traced for a
  // timed wait restarted it with the full timeout when they were detached.
  void RestoreDeadlines(checkpoint::Manifest& about) const;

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
  std::function<bool()> release_held_;  // see Placer::Withdraw()
  State state_ = State::kFree;
  std::string reason_;
  std::function<void(Status)> then_;
  Nanos began_{};
  std::map<HostPid, std::string> places_;  // previous nodes
  std::map<HostPid, bool> called_;         // a migration is pending
  std::map<HostPid, WaitDeadline> waits_;  // of detached threads
  std::string obstacle_;                   // the last reported reason
  Timer timer_;
  // A migration may complete after this object is destroyed.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace ssi

#endif  // SSI_JOB_SAVE_GATHERING_H_
