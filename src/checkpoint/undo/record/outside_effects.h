// Records what a job does that no rollback can take back: submissions, and
// connections that leave the job. Asks for a checkpoint when a rollback would
// repeat a submission, or remove files that the outside may know of.
#ifndef SSI_CHECKPOINT_UNDO_RECORD_OUTSIDE_EFFECTS_H_
#define SSI_CHECKPOINT_UNDO_RECORD_OUTSIDE_EFFECTS_H_

#include <deque>
#include <functional>
#include <map>
#include <set>

#include "base/loop.h"
#include "checkpoint/undo/log/save_need.h"
#include "checkpoint/undo/record/tracked_files.h"
#include "process/tracing/registers.h"

namespace ssi::undo {

// Owner:   Recorder.
// Threads: event loop thread only.
class OutsideEffects {
 public:
  // `on_need` is called when the need grows, so at most twice in a segment.
  OutsideEffects(Loop& loop, const JobPaths& paths,
                 std::function<void(SaveNeed)> on_need);

  // `manifest` describes the job at the start of the segment.
  void OnSegment(SegmentWriter& log, const checkpoint::Manifest& manifest);
  // Returns whether it has added a record, which must be synced before the call
  // runs.
  bool BeforeConnect(SegmentWriter& log, HostPid thread, const CallArgs& args);
  // Before each trapped write.
  void OnWrite(const FilePtr& file);
  // The job has closed, renamed or appended to this file.
  void OnFinished(const std::string& path);

 private:
  [[nodiscard]] bool Matters(const std::string& path) const;
  bool OnConnection(SegmentWriter& log, HostPid process, std::uint16_t port,
                    const std::function<bool()>& leaves_job);
  void Raise(SaveNeed need);
  void LookForOtherWriters(Nanos delay);

  const JobPaths& paths_;
  std::function<void(SaveNeed)> on_need_;
  std::set<std::string> shared_;       // files that others write too
  std::map<HostPid, Nanos> awaiting_;  // since when, for their new jobs

  // In this segment.
  SaveNeed need_ = SaveNeed::kNone;
  bool has_connected_ = false;
  bool has_finished_file_ = false;
  std::set<std::string> open_;   // at its start
  std::deque<FilePtr> written_;  // others may write to these next

  Timer look_;
};

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_RECORD_OUTSIDE_EFFECTS_H_
