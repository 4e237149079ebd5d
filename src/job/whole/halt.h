#ifndef SSI_JOB_WHOLE_HALT_H_
#define SSI_JOB_WHOLE_HALT_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "base/clock.h"
#include "base/ids.h"
#include "base/loop.h"
#include "base/result.h"
#include "checkpoint/processes/still_job.h"
#include "checkpoint/streams/saved_streams.h"
#include "job/whole/gathering.h"

namespace ssi {

// All processes of a job at home and stopped, and what they have written at the
// user's: so that somebody can copy the job.
//
// Owner:      the job, while CMD runs.
// Threads:    the loop's.
// Invariants: from the callback without an error until End() nothing of the job
//             runs. That is not undone when this is destroyed by the end of
//             its process: what is stopped stays so.
// Errors:     kRetry where a process does not stop, or nobody reads what the
//             job has written. Then it goes on.
class Halt {
 public:
  struct Hooks {
    Gathering::Deputies deputies;
    // Tells what the job's streams are, when all that it has written has
    // reached the user. May never answer.
    std::function<void(std::function<void(Result<checkpoint::StillStreams>)>)>
        settle_streams;
    std::function<void()> going_on;  // the job does, after it stood still
  };
  using OnStill = std::function<void(Result<checkpoint::StillStreams>)>;

  // `home`: this node. `root`: CMD.
  Halt(Loop& loop, const Clock& clock, const std::string& home, HostPid root,
       Hooks hooks);
  ~Halt() = default;
  Halt(const Halt&) = delete;
  Halt& operator=(const Halt&) = delete;
  Halt(Halt&&) = delete;
  Halt& operator=(Halt&&) = delete;

  // `reason`: why its processes come home, for people. `prepare`: what can be
  // done when they are there, before they are stopped; an error ends it. Only
  // where Holds() is false.
  void Begin(const std::string& reason, std::function<Status()> prepare,
             OnStill then);
  void KeepEnds(checkpoint::Manifest& about) const {
    gathering_.KeepEnds(about);
  }
  // Calls `look` while all processes are stopped, for a moment; not at all
  // where some are away or being moved.
  Status Pause(const std::function<Status()>& look) const;
  // A signal that stops a process is lost on one that is stopped: what sends it
  // is called when the job goes on, which is soon, for Begin() fails then. Only
  // where Holds().
  void Postpone(std::function<void()> signal) {
    postponed_ = std::move(signal);
  }
  // The job goes on. How long it stood still.
  Nanos End();
  // From Begin() to End(), or to an error: the processes are at home or on
  // their way there, for that alone. Nobody is to move them, or to take them
  // for stopped.
  [[nodiscard]] bool Holds() const { return gathering_.Holds(); }

 private:
  void StopAll(const Status& together);
  void Tell(Result<checkpoint::StillStreams> streams);
  void LetGo();

  const Clock& clock_;
  HostPid root_;
  Hooks hooks_;
  Gathering gathering_;
  std::function<Status()> prepare_;
  std::function<void()> postponed_;
  OnStill then_;
  std::optional<checkpoint::StillJob> still_;
  Nanos since_{};
  // Of the streams that were asked for last: an answer may come too late.
  std::uint32_t asked_ = 0;
  Timer timer_;
};

}  // namespace ssi

#endif  // SSI_JOB_WHOLE_HALT_H_
