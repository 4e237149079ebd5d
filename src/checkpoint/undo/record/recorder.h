// Records a job's changes to files in the undo log, before they happen. The
// home supervisor creates it at the job's first checkpoint, and after a
// restore.
#ifndef SSI_CHECKPOINT_UNDO_RECORD_RECORDER_H_
#define SSI_CHECKPOINT_UNDO_RECORD_RECORDER_H_

#include <span>

#include "checkpoint/undo/record/recording.h"
#include "supervisor/tracer/call_tracer.h"

namespace ssi::undo {

// Owner:      NamespacedJob, until the supervisor exits.
// Threads:    event loop thread only.
// Invariants: a change runs only after its record is written, and synced unless
// the
//             log says that it may not be (SegmentWriter).
// Errors:     never stop the job. They are noted in the log and reported by
// `on_gap`.
class Recorder final : public FileChangeObserver {
 public:
  struct Options {
    std::string store;
    std::string working_directory;
    std::string temporary_directory;  // which checkpoints copy instead
    std::uint64_t save_limit = 0;     // for each segment
    checkpoint::UndoState state;
    SegmentWriter::OnGap on_gap;
    std::function<void(SaveNeed)> on_save_needed;
    checkpoint::TaskState task{};
    std::vector<std::string> logs{};  // of a submitted job
  };
  Recorder(Loop& loop, Options options);

  // Traces the stopped `processes`, and returns the number of a new segment.
  // `directory` has the copies that `manifest` lists. After an error the
  // previous segment, if any, goes on.
  Result<unsigned> BeginSegment(std::span<const HostPid> processes,
                                const checkpoint::Manifest& manifest,
                                const std::string& directory);
  // Makes the segment durable, which need not prolong the job's pause.
  Status Commit();

  // Call while the job is stopped to migrate. Nothing more is written unless it
  // resumes here.
  checkpoint::UndoState PrepareToLeave();
  // Call once no process of the job is left.
  void Seal();

  [[nodiscard]] std::vector<std::string> LocalDirectories() const;
  // The paths on local disks that a task may have written in this segment, or
  // while it was traced before the first.
  std::set<std::string> TakeWrittenPaths();
  [[nodiscard]] DisplacedFiles& displaced() { return displaced_; }
  [[nodiscard]] CallTracer& tracer() { return tracer_; }

  // For guests; see fs/home/change_recorder.h.
  std::optional<std::int64_t> WriteForJob(int fd,
                                          std::optional<std::uint64_t> offset,
                                          std::span<const std::byte> data);
  [[nodiscard]] FilePtr FindDirectlyWritable(FdOfThread holder) const;
  void BeginDirectWrites(FdOfThread holder);
  void EndDirectWrites(HostPid process) { closes_.RemoveGuest(process); }

  Verdict Before(const FileChange& change) override;
  WatchedFds After(HostPid thread, std::optional<std::int64_t> result) override;
  Verdict BeforeSocketCall(HostPid thread, std::uint64_t nr,
                           const CallArgs& args) override;
  void OnExiting(HostPid thread) override;
  void OnUnobservable(const std::string& reason) override;

 private:
  struct NameCaller {
    HostPid thread{};
    Nanos since{};
  };

  Handling Dispatch(const FileChange& change);
  void SettleClosed(bool polls);
  void SettleTrapped();
  void Write();
  void OnTick();

  Options options_;
  JobPaths paths_;
  ChangeNoteKeeper note_;
  PendingRepeats repeats_;
  OutsideEffects effects_;
  DisplacedFiles displaced_;
  CloseWatcher closes_;
  std::unique_ptr<Recording> recording_;
  std::unique_ptr<Recording> previous_;  // until it is synced
  std::map<HostPid, Handling::After> followed_;
  std::optional<NameCaller> name_caller_;  // whose call changes an entry now
  Nanos last_call_{};
  Timer tick_;
  CallTracer tracer_;
};

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_RECORD_RECORDER_H_
