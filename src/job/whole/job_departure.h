// Source side of a whole-job migration (--engine criu): pre-copies memory,
// dumps the job with CRIU, and sends the image to a job host on the target
// node, which restores it. Both copies then stay stopped until the relay
// commits to one. Used by NamespacedJob.
#ifndef SSI_JOB_WHOLE_JOB_DEPARTURE_H_
#define SSI_JOB_WHOLE_JOB_DEPARTURE_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/clock.h"
#include "base/ids.h"
#include "base/loop.h"
#include "base/result.h"
#include "checkpoint/checkpoint.h"
#include "checkpoint/space/namespace_criu_launcher.h"
#include "checkpoint/store/scratch_directory.h"
#include "checkpoint/store/store.h"
#include "job/save/job_quiescer.h"
#include "job/save/job_undo_log.h"
#include "migration/bulk_link.h"
#include "migration/progress.h"
#include "proto/dial.h"
#include "proto/whole.pb.h"

namespace ssi {

// Owner:      NamespacedJob.
// Threads:    event loop thread, and a worker thread for blocking steps.
// Invariants: one migration at a time. Until the relay has decided, the job
//             resumes here after any failure, including one of the target.
// Errors:     passed to the requester, with a message for the user.
class JobDeparture {
 public:
  struct Plan {
    JobUndoLog* undo_log = nullptr;  // borrowed; null without checkpoints
    std::string criu;                // path of the executable
    checkpoint::Manifest about;  // job, node, command, directories, settings
    wire::JobTerms terms;
    std::int64_t job_started_at = 0;  // CLOCK_REALTIME, ns
  };
  struct Destination {
    std::string node;
    wire::SessionOpened session;  // with the target's job host
    bool is_home = false;         // the target is the job's home
    bool is_evacuation = false;   // node shutdown: migrate even if stopped
    // Returns the job's history including this migration. Called once the job
    // is stopped.
    std::function<wire::JobHistory()> history;
  };
  struct Moved {
    Nanos whole{};        // since the request
    Nanos stood_still{};  // downtime
    std::uint64_t bytes = 0;
  };
  using OnEnd = std::function<void(const Result<Moved>&)>;

  // `arrived` asks the relay to decide which copy continues.
  JobDeparture(Loop& loop, const Clock& clock, Plan plan, HostPid root,
               JobQuiescer& halt,
               std::function<void(const wire::JobMoved&)> arrived);
  ~JobDeparture() = default;
  JobDeparture(const JobDeparture&) = delete;
  JobDeparture& operator=(const JobDeparture&) = delete;
  JobDeparture(JobDeparture&&) = delete;
  JobDeparture& operator=(JobDeparture&&) = delete;

  // `end` is called once. After a success this process may simply exit.
  void Begin(Destination to, OnEnd end);
  // Aborts a migration and resumes the remaining processes, unless the relay is
  // already deciding which copy continues.
  void Abort(const std::string& reason);
  // The relay's decisions.
  void OnStays(const std::string& reason);
  // Kills the local copy of the job and waits for its exit. OnLeft() follows.
  void Yield() const;
  void OnLeft();
  [[nodiscard]] bool busy() const { return state_ != State::kFree; }

 private:
  enum class State {
    kFree,
    kAsking,    // the job runs; the other node may refuse it
    kCopying,   // the job is stopped, or being gathered
    kDeciding,  // two copies exist, both stopped
    kLeft,
  };
  // State shared with the worker thread.
  struct Image;

  void Connect();
  void Ask();
  // Aborts the migration if no data is transferred for `limit`. `otherwise`
  // follows the node's name in the error message.
  void AwaitProgress(Nanos limit, const char* otherwise);
  void CheckProgress(Nanos limit, const char* otherwise);
  // Sends most of the memory while the job runs.
  void PreCopyMemory();
  void StopJob();
  Status Prepare();
  void Copy(const Result<checkpoint::StoppedStreams>& streams);
  // Returns true if a process holds a file lock and does not release it while
  // the others are stopped. The job then resumes until the lock is free.
  bool WaitsForLock();
  void AwaitUnlocked(Nanos tried);
  void Send();
  // Runs `work` on a worker thread. An error ends the attempt.
  void Work(std::function<Status(proto::BulkStream&)> work,
            std::function<void()> then);
  void GiveUp(const Error& error);

  Loop& loop_;
  const Clock& clock_;
  Plan plan_;
  HostPid root_;
  JobQuiescer& quiescer_;
  std::function<void(const wire::JobMoved&)> arrived_;
  checkpoint::NamespaceCriuLauncher place_;
  State state_ = State::kFree;
  Destination to_;
  OnEnd end_;
  Nanos began_{};
  Nanos stopped_since_{};
  // When a lock first blocked this migration, if ever.
  std::optional<Nanos> lock_since_;
  std::string lock_;
  std::shared_ptr<Image> image_;
  std::unique_ptr<proto::Dial> dial_;
  std::unique_ptr<migration::BulkLink> link_;
  std::optional<migration::Progress> progress_;
  Timer timer_;
};

}  // namespace ssi

#endif  // SSI_JOB_WHOLE_JOB_DEPARTURE_H_
