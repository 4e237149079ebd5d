// Quiesces a whole job so that it can be dumped: brings its processes home,
// stops them, and flushes their output to the user. Used by JobCheckpoints and
// JobDeparture.
#ifndef SSI_JOB_SAVE_JOB_QUIESCER_H_
#define SSI_JOB_SAVE_JOB_QUIESCER_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "base/clock.h"
#include "base/ids.h"
#include "base/loop.h"
#include "base/result.h"
#include "checkpoint/processes/stopped_job.h"
#include "checkpoint/streams/saved_streams.h"
#include "job/save/gathering.h"

namespace ssi {

// Owner:      NamespacedJob, while CMD runs.
// Threads:    event loop thread only.
// Invariants: from a successful callback until End(), no process of the job
//             runs. If this process exits meanwhile, they stay stopped.
// Errors:     kRetry if a process does not stop or the job's output is not
//             being read. The job then resumes.
class JobQuiescer {
 public:
  struct Hooks {
    Gathering::Deputies deputies;
    std::function<bool()> release_held;  // see Placer::Withdraw()
    // Reports the state of the job's streams once all its output has reached
    // the user. May never call back.
    std::function<void(std::function<void(Result<checkpoint::StoppedStreams>)>)>
        settle_streams;
    std::function<void()> on_resumed;  // the job has resumed
  };
  using OnQuiesced = std::function<void(Result<checkpoint::StoppedStreams>)>;

  // `home` is this node's name, `root` the pid of CMD.
  JobQuiescer(Loop& loop, const Clock& clock, const std::string& home,
              HostPid root, Hooks hooks);
  ~JobQuiescer() = default;
  JobQuiescer(const JobQuiescer&) = delete;
  JobQuiescer& operator=(const JobQuiescer&) = delete;
  JobQuiescer(JobQuiescer&&) = delete;
  JobQuiescer& operator=(JobQuiescer&&) = delete;

  // `reason` tells the user why the processes return home. `prepare` runs once
  // they are home, before they are stopped; an error from it aborts. Requires
  // !Holds().
  void Begin(const std::string& reason, std::function<Status()> prepare,
             OnQuiesced then);
  // Gives settle_streams more time, since it now waits for a disk, not a
  // reader.
  void OnSyncing();
  // Abandons a Begin() that has not called back yet, and resumes the job.
  void Cancel();
  void RestoreDeadlines(checkpoint::Manifest& about) const {
    gathering_.RestoreDeadlines(about);
  }
  // Briefly stops all processes and calls `look`. Does nothing if any process
  // is remote or migrating.
  Status Pause(const std::function<Status()>& look) const;
  // Defers sending a stop signal, which a stopped process would lose, until the
  // job resumes. That is soon, because it makes Begin() fail. Requires Holds().
  void Postpone(std::function<void()> signal) {
    postponed_ = std::move(signal);
  }
  // Resumes the job and returns the downtime.
  Nanos End();
  // True from Begin() until End() or an error. Meanwhile other code must not
  // migrate the processes or mistake their stop for job control.
  [[nodiscard]] bool Holds() const { return gathering_.Holds(); }

 private:
  void StopAll(const Status& together);
  void Tell(Result<checkpoint::StoppedStreams> streams);
  void LetGo();

  const Clock& clock_;
  HostPid root_;
  Hooks hooks_;
  Gathering gathering_;
  std::function<Status()> prepare_;
  std::function<void()> postponed_;
  OnQuiesced then_;
  std::optional<checkpoint::StoppedJob> still_;
  Nanos since_{};
  // Sequence number of the last settle_streams request, to ignore late replies.
  std::uint32_t asked_ = 0;
  Timer timer_;
};

}  // namespace ssi

#endif  // SSI_JOB_SAVE_JOB_QUIESCER_H_
