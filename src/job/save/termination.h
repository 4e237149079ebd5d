// Saves a job with checkpoints before it gets the SIGTERM that was sent to
// ssirun, and knows when the job may be shutting down, so that this state does
// not displace good checkpoints.
#ifndef SSI_JOB_SAVE_TERMINATION_H_
#define SSI_JOB_SAVE_TERMINATION_H_

#include <optional>
#include <string>

#include "job/job.h"
#include "job/save/job_checkpoints.h"

namespace ssi {

// A SIGTERM that this process receives itself was sent to every process of a
// tree or cgroup, so the job has it already.
//
// Owner:   NamespacedJob, as long as `checkpoints`.
// Threads: event loop thread only.
class Termination {
 public:
  enum class Receiver : std::uint8_t { kCommand, kGroup };

  Termination(const Job& job, JobCheckpoints& checkpoints,
              const JobUndoLog& undo_log)
      : job_(job), checkpoints_(checkpoints), undo_log_(undo_log) {}

  void OnSigterm(Receiver receiver);
  // Whether a signal is waiting for its checkpoint.
  [[nodiscard]] bool IsSaving() const { return waiting_.has_value(); }
  // Whether the job has had a SIGTERM lately, which it does not ignore.
  bool MayBeDying();
  // Returns whether it has ever had one, so that even status 0 may not mean
  // that its work is done. Destroy this object afterwards.
  bool OnCommandExited();

 private:
  void NoteOwnSignal();
  void NoteSignalled();
  [[nodiscard]] bool IsWithin(Nanos period, std::optional<Nanos> time) const;
  void Save();
  void Finish(const std::string& outcome);
  void Deliver(Receiver receiver);
  void Report(const std::string& outcome);

  const Job& job_;
  JobCheckpoints& checkpoints_;
  const JobUndoLog& undo_log_;
  std::optional<Receiver> waiting_;
  std::optional<Nanos> own_signal_at_;
  std::optional<Nanos> signalled_at_;
  std::optional<Nanos> finished_at_;  // the last wait for a checkpoint
  bool has_reported_ = false;
  Timer retry_timer_{job_.loop};
  Timer limit_timer_{job_.loop};
};

}  // namespace ssi

#endif  // SSI_JOB_SAVE_TERMINATION_H_
