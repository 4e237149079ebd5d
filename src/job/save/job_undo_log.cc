#include "job/save/job_undo_log.h"

#include <unistd.h>

#include <spdlog/spdlog.h>

#include "base/file_system_types.h"
#include "base/mounts.h"
#include "checkpoint/processes/process_tree.h"
#include "checkpoint/processes/stopped_job.h"
#include "checkpoint/store/checkpoint_zero.h"
#include "checkpoint/undo/record/recorder.h"
#include "checkpoint/undo/rollback/put_back.h"
#include "job/whole/departure_checks.h"
#include "supervisor/tracer/signal_shield.h"

namespace ssi {

namespace {

// Before its first checkpoint, the job may have written to any of them.
std::vector<std::string> LocalDisks() {
  std::vector<std::string> points;
  for (const auto& [id, mount] : ReadMounts().value_or(Mounts())) {
    if (mount.source.starts_with("/dev/") &&
        !FindFileSystemType(mount.type).IsCluster()) {
      points.push_back(mount.point);
    }
  }
  return points;
}

}  // namespace

JobUndoLog::JobUndoLog(Loop& loop, std::string store,
                       checkpoint::Manifest about,
                       std::vector<std::string> logs, HostPid root, Hooks hooks)
    : loop_(loop),
      store_(std::move(store)),
      about_(std::move(about)),
      logs_(std::move(logs)),
      root_(root),
      hooks_(std::move(hooks)) {}

JobUndoLog::~JobUndoLog() = default;

void JobUndoLog::MakeRecorder(const checkpoint::UndoState& state) {
  if (!recorder_) {
    recorder_ = std::make_unique<undo::Recorder>(
        loop_, undo::Recorder::Options{
                   store_, about_.working_directory(),
                   about_.temporary_directory(), about_.settings().save_limit(),
                   state, std::bind_front(&JobUndoLog::OnGap, this),
                   hooks_.on_save_needed, about_.task(), logs_});
  }
}

Status JobUndoLog::InstallShield() {
  SSI_ASSIGN(shield_, SignalShield::Make(nullptr));
  shield_->Install();
  return {};
}

bool JobUndoLog::IsShielded() const {
  return shield_ && shield_->IsComplete();
}

Status JobUndoLog::Trace() {
  MakeRecorder({});
  for (const HostPid pid : LivingOf(root_)) {
    SSI_TRY(checkpoint::AwaitGroupStop(pid));
    SSI_TRY(recorder_->tracer().Attach(pid, {}));
  }
  if (shield_) {
    shield_->OnAttached(LivingOf(root_));
  }
  return {};
}

std::set<std::string> JobUndoLog::TakeWrittenPaths() {
  return recorder_ ? recorder_->TakeWrittenPaths() : std::set<std::string>();
}

Result<unsigned> JobUndoLog::BeginSegment(const checkpoint::UndoState& state,
                                          const checkpoint::Manifest& manifest,
                                          const std::string& directory) {
  MakeRecorder(state);
  is_recording_ = true;
  const std::vector<HostPid> processes = checkpoint::TreeBelow(root_);
  for (const HostPid pid : processes) {
    SSI_TRY(checkpoint::AwaitGroupStop(pid));
  }
  has_gap_ = false;
  return recorder_->BeginSegment(processes, manifest, directory);
}

void JobUndoLog::ContinueAfterRestore(const checkpoint::UndoState& state,
                                      const checkpoint::Manifest& manifest,
                                      const std::string& directory) {
  if (const auto begun = BeginSegment(state, manifest, directory)) {
    (void)recorder_->Commit();  // reports its own gap
  } else {
    undo::Segments(store_).InvalidateNewest();
    OnGap(begun.error().message);
  }
}

Status JobUndoLog::BeginAtZero() {
  checkpoint::Manifest zero = about_;
  zero.set_taken_at(static_cast<std::uint64_t>(SystemClock().Real().count()));
  // A rollback removes these, and has no copy of what is there already.
  zero.mutable_task()->clear_own_paths();
  for (const std::string& path : about_.task().own_paths()) {
    if (::access(path.c_str(), F_OK) != 0) {
      zero.mutable_task()->add_own_paths(path);
    }
  }
  SSI_ASSIGN(const unsigned segment, BeginSegment({}, zero, store_));
  zero.set_undo_segment(segment);
  SSI_TRY(Commit());
  return checkpoint::WriteCheckpointZero(store_, zero);
}

Status JobUndoLog::BeginAt(checkpoint::TakenCheckpoint& taken) {
  std::ranges::copy(
      is_recording_ ? recorder_->LocalDirectories() : LocalDisks(),
      std::back_inserter(taken.written_directories));
  taken.written_directories.push_back(about_.working_directory());
  SSI_ASSIGN(const unsigned segment,
             BeginSegment({}, taken.manifest, taken.draft.directory()));
  taken.manifest.set_undo_segment(segment);
  return {};
}

void JobUndoLog::PrepareToLeave(checkpoint::Manifest& image) {
  if (is_recording_) {
    *image.mutable_undo() = recorder_->PrepareToLeave();
  }
}

Status JobUndoLog::Commit() {
  return recorder_->Commit();
}

void JobUndoLog::OnKilled(HostPid thread) {
  if (const auto registers = Tracee(thread).GetRegisters();
      registers && recorder_) {
    recorder_->After(thread, registers->result());
  }
}

void JobUndoLog::Seal() {
  if (recorder_) {
    recorder_->Seal();
  }
}

Status JobUndoLog::PutBackDisplaced() {
  return is_recording_ ? undo::PutBackMissing(store_, recorder_->displaced())
                       : Status();
}

std::optional<std::int64_t> JobUndoLog::Write(
    int fd, std::optional<std::uint64_t> offset,
    std::span<const std::byte> data) {
  return recorder_->WriteForJob(fd, offset, data);
}

bool JobUndoLog::AllowsDirectWrites(HostPid pid, int fd) const {
  return recorder_->FindDirectlyWritable({pid, fd}) != nullptr;
}

void JobUndoLog::BeginDirectWrites(HostPid pid, int fd) {
  recorder_->BeginDirectWrites({pid, fd});
}

void JobUndoLog::EndDirectWrites(HostPid pid) {
  recorder_->EndDirectWrites(pid);
}

void JobUndoLog::OnGap(const std::string& reason) {
  if (std::exchange(has_gap_, true)) {
    return;
  }
  if (std::exchange(last_warning_, reason) != reason) {
    spdlog::warn(
        "the undo log is incomplete: {}. The job continues, but cannot be "
        "rolled back in full until its next checkpoint{}",
        reason, about_.settings().every() == 0 ? " (ssictl checkpoint)" : "");
  }
  loop_.Post(hooks_.on_gap);
}

}  // namespace ssi
