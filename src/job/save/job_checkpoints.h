// Takes checkpoints of a job with CRIU, periodically and on request. The job is
// stopped only while its memory and files are copied. Used by NamespacedJob;
// the dump itself is in src/checkpoint.
#ifndef SSI_JOB_SAVE_JOB_CHECKPOINTS_H_
#define SSI_JOB_SAVE_JOB_CHECKPOINTS_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/loop.h"
#include "base/result.h"
#include "checkpoint/checkpoint.h"
#include "checkpoint/files/save_files.h"
#include "checkpoint/sockets/idle_connections.h"
#include "checkpoint/space/namespace_criu_launcher.h"
#include "checkpoint/store/store.h"
#include "checkpoint/streams/saved_streams.h"
#include "deputy/home_process.h"
#include "job/save/job_quiescer.h"
#include "job/save/job_undo_log.h"
#include "migration/bulk_task.h"

namespace ssi {

class TaskSaves;

// A checkpoint has these steps:
// 1. The job's executables are saved.
// 2. Remote processes return home, and criu is started in the job's namespaces
//    (ForkInto), with pids far from the job's.
// 3. All processes are stopped (JobQuiescer). The relay reports when their
//    output has reached the user, and which input they have not read.
// 4. Memory and files are copied into a draft (checkpoint/checkpoint.cc),
//    and a new segment of the undo log begins.
// 5. The job resumes and its processes migrate back, while the draft is packed,
//    synced and renamed. If memory is short, the job resumes only once its
//    pages are written.
//
// Large mappings are hidden from criu (checkpoint/criu/hidden_areas.h) and
// written from fork snapshots, which share their pages with the job
// (checkpoint/memory/fork_snapshot.h). criu restores TCP sockets unconnected;
// ssi handles connections within the job (checkpoint/sockets/tcp_save.h,
// tcp_restore.h). Standard streams that are regular files are declared to criu
// as external (checkpoint/streams/streams.h).
//
// Owner:      NamespacedJob, while CMD runs.
// Threads:    event loop thread; step 1 and the packing run on a worker thread.
// Invariants: one checkpoint at a time.
// Errors:     leave the job and older checkpoints intact. They are logged, and
//             the next checkpoint is attempted on schedule.
class JobCheckpoints {
 public:
  struct Plan {
    std::string directory;      // locked by the relay
    std::string restored_from;  // a checkpoint's directory, or ""
    checkpoint::FilesToSave files;
    std::string criu;            // path of the executable
    HostPid root{};              // CMD
    checkpoint::Manifest about;  // job, node, command, directories, settings
    JobUndoLog* undo_log = nullptr;     // borrowed
    TaskSaves* task = nullptr;          // borrowed; only for a direct task
    const HomeContext* home = nullptr;  // borrowed
    // While true, only a checkpoint that the user requests is taken.
    std::function<bool()> may_be_dying;
  };
  struct Taken {
    unsigned number = 0;
    Nanos taken_at{};  // CLOCK_REALTIME
    checkpoint::SaveCost cost;
  };
  enum class Ending : std::uint8_t {
    kResume,
    // The job stays frozen in step 5 and afterwards, for the caller to kill it.
    // It resumes only after an error. Requires !busy().
    kStop,
  };
  using OnTaken = std::function<void(const Result<Taken>&)>;

  // `made` is called after each new checkpoint.
  static Result<std::unique_ptr<JobCheckpoints>> Begin(
      Loop& loop, const Clock& clock, Plan plan, JobQuiescer& halt,
      std::function<void()> made);
  ~JobCheckpoints() = default;
  JobCheckpoints(const JobCheckpoints&) = delete;
  JobCheckpoints& operator=(const JobCheckpoints&) = delete;
  JobCheckpoints(JobCheckpoints&&) = delete;
  JobCheckpoints& operator=(JobCheckpoints&&) = delete;

  // If a checkpoint is already in progress, `taken` gets its result.
  // It is null for a periodic one, which a job writes at a lower priority.
  void Take(OnTaken taken, Ending ending = Ending::kResume);
  // Like a periodic one, but only `taken` learns of a failure. Requires
  // !busy().
  void Try(OnTaken taken);
  // Revokes Ending::kStop, during or after that checkpoint.
  void Thaw();
  // Advances the next periodic checkpoint, less so each time.
  void TakeSoon();
  void AllowReconnects() {
    plan_.about.mutable_settings()->set_reconnects(true);
  }
  [[nodiscard]] bool reconnects() const {
    return plan_.about.settings().reconnects();
  }
  // Fails the outstanding requests. Destroy this object afterwards.
  void OnCommandExited();
  // A checkpoint is in progress.
  [[nodiscard]] bool busy() const { return !asked_.empty(); }

  [[nodiscard]] const checkpoint::Store& store() const { return store_; }
  [[nodiscard]] const std::string& directory() const { return plan_.directory; }
  // Returns the number of the last complete checkpoint, including those of
  // earlier generations of the job; 0 if there is none.
  [[nodiscard]] unsigned Last() const;
  // The last checkpoint; its number is 0 if there is none. The cost is
  // known only if this process took it.
  [[nodiscard]] const Taken& newest() const { return newest_; }
  // The error of the last attempt; empty if it succeeded.
  [[nodiscard]] const std::string& failure() const { return failure_; }

 private:
  // Who wants the current checkpoint, in rising order.
  enum class Occasion : std::uint8_t { kTry, kRoutine, kRequest };
  // For how long the job stays frozen after its dump.
  enum class Freeze : std::uint8_t { kOver, kUntilWritten, kUntilKilled };

  JobCheckpoints(Loop& loop, const Clock& clock, Plan plan,
                 checkpoint::Store store, JobQuiescer& halt,
                 std::function<void()> made);

  void WaitForNext();
  void WaitUntilDue();
  void AdaptInterval();
  void Attempt();
  void Work(std::function<Status()> work, std::function<void()> then);
  void ScanDirectories();
  void StopJob();
  [[nodiscard]] Status CheckNotDying() const;
  [[nodiscard]] bool IsWantedNow() const;
  Status Prepare();
  void AwaitAnswers() const;
  [[nodiscard]] Status CheckNoRequestIsCut() const;
  void Copy(const Result<checkpoint::StoppedStreams>& streams);
  Result<checkpoint::TakenCheckpoint> Dump(
      const checkpoint::StoppedStreams& streams);
  [[nodiscard]] Freeze FreezeAfter(
      const checkpoint::TakenCheckpoint& taken) const;
  void ResumeJob();
  void SyncNodes();
  void Write();
  void ReportFailure(const Error& error, unsigned last);
  void End(const Status& status);
  void Answer(const Result<Taken>& result);
  void WarnAboutClients();
  void WarnAboutUnsavedFiles(const checkpoint::Manifest& manifest);

  Loop& loop_;
  const Clock& clock_;
  Plan plan_;
  checkpoint::Store store_;
  JobQuiescer& quiescer_;
  std::function<void()> made_;
  checkpoint::NamespaceCriuLauncher place_;
  checkpoint::IdleConnections connections_;
  std::vector<OnTaken> asked_;     // waiting for the current checkpoint
  checkpoint::FilesToSave files_;  // in the current checkpoint
  std::optional<checkpoint::BegunCheckpoint> begun_;
  std::optional<checkpoint::TakenCheckpoint> copied_;
  Ending ending_ = Ending::kResume;
  Occasion occasion_ = Occasion::kRoutine;
  Nanos next_due_at_{};  // the next periodic checkpoint
  Freeze freeze_ = Freeze::kOver;
  Nanos dumped_at_{};
  Nanos interval_;
  Nanos announced_interval_;
  Taken taken_;
  Taken newest_;
  std::string failure_;
  std::vector<std::string> left_out_;  // files missing from the newest one
  bool told_clients_ = false;
  static constexpr Nanos kFirstEarlyDelay = std::chrono::seconds(5);
  Nanos early_delay_ = kFirstEarlyDelay;
  std::shared_ptr<const bool> alive_ = std::make_shared<const bool>();
  Timer early_timer_;
  Timer timer_;
  std::unique_ptr<migration::BulkTask> work_;
};

}  // namespace ssi

#endif  // SSI_JOB_SAVE_JOB_CHECKPOINTS_H_
