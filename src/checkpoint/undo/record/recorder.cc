#include "checkpoint/undo/record/recorder.h"

#include <sys/syscall.h>
#include <unistd.h>

#include "checkpoint/files/node_entries.h"
#include "checkpoint/sockets/former_addresses.h"
#include "checkpoint/sockets/lost_connections.h"
#include "checkpoint/undo/log/file_info.h"
#include "checkpoint/undo/record/content_changes.h"
#include "checkpoint/undo/record/name_changes.h"
#include "checkpoint/undo/record/open_files.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/threads.h"
#include "process/tracing/tracee.h"
#include "supervisor/tracer/signal_shield.h"

namespace ssi::undo {

namespace {

// No record stays unsynced for longer.
constexpr Nanos kTick = std::chrono::milliseconds(500);

// Returns the result of a call that would fail on the entry's mount point.
std::optional<std::int64_t> ChangeNodeEntry(const JobPaths& paths,
                                            const FileChange& change) {
  checkpoint::NodeEntries& entries = checkpoint::NodeEntries::OfTask();
  const auto path_of = [&](const FileName& name) {
    return paths.Resolve(change.thread, name).value_or(Place()).path;
  };
  if (!entries.empty() && change.kind == FileChange::Kind::kRemove) {
    return entries.BeforeRemove(path_of(change.file),
                                (change.flags & AT_REMOVEDIR) != 0);
  }
  if (!entries.empty() && change.kind == FileChange::Kind::kRename) {
    return entries.BeforeRename(path_of(change.source), path_of(change.file),
                                change.flags);
  }
  return std::nullopt;
}

}  // namespace

Recorder::Recorder(Loop& loop, Options options)
    : options_(std::move(options)),
      paths_({options_.store + "/ssi-undo", options_.temporary_directory},
             options_.working_directory, options_.task, options_.logs),
      note_(options_.store),
      repeats_(options_.state),
      effects_(loop, paths_, options_.on_save_needed),
      displaced_(options_.store),
      closes_(loop,
              [this] {
                SettleClosed(/*polls=*/false);
                Write();
              }),
      tick_(loop),
      tracer_(loop, *this) {}

Result<unsigned> Recorder::BeginSegment(std::span<const HostPid> processes,
                                        const checkpoint::Manifest& manifest,
                                        const std::string& directory) {
  SettleTrapped();
  SSI_TRY(displaced_.Store());
  const Segments segments(options_.store);
  SegmentStart start;
  start.set_state(repeats_.State().SerializeAsString());
  paths_.Describe(start);
  SSI_ASSIGN(auto created, segments.Create(std::move(start)));
  auto next = std::make_unique<Recording>(
      SegmentWriter(segments, std::move(created), options_.on_gap, note_),
      options_.save_limit,
      Recording::Lasting{paths_, closes_, repeats_, effects_, displaced_});
  closes_.Clear();
  for (const HostPid pid : processes) {
    if (HasExited(pid)) {
      continue;
    }
    const auto watched =
        RecordOpenFiles(*next, recording_.get(), pid, manifest, directory);
    if (Status traced = watched ? tracer_.Attach(pid, *watched)
                                : std::unexpected(watched.error());
        !traced) {
      closes_.Clear();
      return std::unexpected(
          traced.error().WithContext("record the job's changes"));
    }
  }
  if (SignalShield* shield = SignalShield::Current()) {
    shield->OnAttached(processes);
  }
  followed_.clear();
  effects_.OnSegment(next->log, manifest);
  displaced_.OnSegment(next->log.segment().number);
  previous_ = std::exchange(recording_, std::move(next));
  return recording_->log.segment().number;
}

Status Recorder::Commit() {
  for (const FilePtr& file : recording_->files.Extensible()) {
    recording_->contents.AddChecksums(file->old, file->path);
  }
  Write();
  return recording_->log.is_complete()
             ? Status()
             : Fail(ErrorCode::kSystem, "its undo log is incomplete");
}

checkpoint::UndoState Recorder::PrepareToLeave() {
  SettleTrapped();
  closes_.Clear();
  if (recording_) {
    recording_->log.Sync();
  }
  (void)displaced_.Store();  // or the job's end names more files than needed
  return repeats_.State();
}

void Recorder::Seal() {
  if (recording_) {
    SettleTrapped();
    recording_->files.SettleIf([](const TrackedFile& file) {
      return file.IsUntrapped() && file.guests.empty();
    });
    recording_->log.Sync();
  }
}

std::vector<std::string> Recorder::LocalDirectories() const {
  return recording_ ? recording_->files.LocalDirectories()
                    : std::vector<std::string>();
}

std::set<std::string> Recorder::TakeWrittenPaths() {
  auto paths =
      recording_ ? recording_->files.LocalPaths() : std::set<std::string>();
  std::erase_if(paths, [this](const std::string& path) {
    return !paths_.At(path).is_covered || paths_.IsInCache(path);
  });
  return paths;
}

std::optional<std::int64_t> Recorder::WriteForJob(
    int fd, std::optional<std::uint64_t> offset,
    std::span<const std::byte> data) {
  FileChange change;
  change.kind = FileChange::Kind::kWrite;
  change.thread = HostPid{::getpid()};
  change.file.fd = fd;
  change.offset = offset;
  change.length = data.size();
  change.data = {{reinterpret_cast<std::uint64_t>(data.data()), data.size()}};
  const Verdict verdict = Before(change);
  if (verdict.action == Verdict::Action::kDefer) {
    return std::nullopt;
  }
  if (verdict.action == Verdict::Action::kSkip) {
    return verdict.result;
  }
  const ssize_t count = offset ? ::pwrite(fd, data.data(), data.size(),
                                          static_cast<off_t>(*offset))
                               : ::write(fd, data.data(), data.size());
  const std::int64_t result = count < 0 ? -errno : count;
  After(change.thread, result);
  return result;
}

// A guest can outlive its home for a while, so the file must be one that a
// rollback removes. If it is also read it may be a database, whose writes are
// trapped from its first lock on.
FilePtr Recorder::FindDirectlyWritable(FdOfThread holder) const {
  if (!recording_ ||
      (FdInfo::Read(holder.thread, holder.fd).flags & O_ACCMODE) != O_WRONLY) {
    return nullptr;
  }
  const auto info = ReadCachedInfo(FdPath(holder.thread, holder.fd));
  const FilePtr file = info ? recording_->files.Find(*info) : nullptr;
  return file && file->is_new && file->phase == TrackedFile::Phase::kExposed
             ? file
             : nullptr;
}

void Recorder::BeginDirectWrites(FdOfThread holder) {
  if (const FilePtr file = FindDirectlyWritable(holder)) {
    closes_.AddGuest(file, holder);
  }
}

Recorder::Verdict Recorder::Before(const FileChange& change) {
  if (const auto result = ChangeNodeEntry(paths_, change)) {
    return {Verdict::Action::kSkip, *result};
  }
  if (!recording_) {
    return {};
  }
  last_call_ = MonotonicCoarse();
  const bool changes_entry = change.kind <= FileChange::Kind::kRename;
  if (changes_entry) {
    if (name_caller_ && last_call_ - name_caller_->since < kMaxCallWait) {
      return {Verdict::Action::kDefer};
    }
  }
  if (changes_entry || !change.file.path.empty() ||
      change.kind == FileChange::Kind::kUnlock) {
    SettleClosed(/*polls=*/false);
  }
  Handling handling = Dispatch(change);
  Write();
  if (handling.after) {
    followed_[change.thread] = std::move(handling.after);
    name_caller_ = changes_entry ? NameCaller{change.thread, MonotonicCoarse()}
                                 : name_caller_;
  }
  return handling.verdict;
}

Handling Recorder::Dispatch(const FileChange& change) {
  using enum FileChange::Kind;
  switch (change.kind) {
    case kOpen:
      return BeforeOpen(*recording_, change);
    case kCreate:
      return BeforeCreate(*recording_, change);
    case kLink:
      return BeforeLink(*recording_, change);
    case kRemove:
      return BeforeRemove(*recording_, change);
    case kRename:
      return BeforeRename(*recording_, change);
    case kWrite:
      return BeforeWrite(*recording_, change);
    case kOverwrite:
      return BeforeOverwrite(*recording_, change);
    case kMap:
      return BeforeMap(*recording_, change);
    case kDuplicate:
      return BeforeDuplicate(*recording_, change);
    case kSeek:
      return BeforeSeek(*recording_, change);
    case kUnixSocket:
      return {{.watch = {.receives = true}}};
    case kReceive:  // a file may arrive under any number
      return {{.watch = WatchedFds::All()}};
    case kLock:
    case kUnlock:
      return BeforeLock(*recording_, change);
    case kSetMode:
    case kSetOwner:
    case kSetTimes:
    case kSetXattr:
      return BeforeSetAttribute(*recording_, change);
  }
  return {};
}

WatchedFds Recorder::After(HostPid thread, std::optional<std::int64_t> result) {
  if (name_caller_ && name_caller_->thread == thread) {
    name_caller_.reset();
  }
  const auto call = followed_.extract(thread);
  const WatchedFds watched = call ? call.mapped()(result) : WatchedFds();
  Write();
  return watched;
}

void Recorder::OnExiting(HostPid thread) {
  if (auto& lost = checkpoint::LostConnections::OfJob(); !lost.empty()) {
    lost.OnExiting(
        thread, static_cast<int>(Tracee(thread).GetEventMessage().value_or(0)));
  }
}

Recorder::Verdict Recorder::BeforeSocketCall(HostPid thread, std::uint64_t nr,
                                             const CallArgs& args) {
  if (recording_ && nr == SYS_connect &&
      effects_.BeforeConnect(recording_->log, thread, args)) {
    // The files that it is about to report must be known as closed.
    SettleClosed(/*polls=*/true);
    Write();
  }
  const auto result =
      checkpoint::FormerAddresses::OfJob().BeforeCall(thread, nr, args);
  return result ? Verdict{Verdict::Action::kSkip, *result} : Verdict();
}

void Recorder::OnUnobservable(const std::string& reason) {
  if (recording_) {
    recording_->log.MarkUnobserved(reason);
  }
}

void Recorder::SettleClosed(bool polls) {
  for (const FilePtr& file : closes_.TakeClosed(polls)) {
    recording_->files.Settle(*file, file->path, Record::CLOSED);
    if (file->is_new || file->settled_at != 0) {
      effects_.OnFinished(file->path);
    }
  }
}

// The job is stopped or gone. Files that it had open when it was killed stay
// open in the log.
void Recorder::SettleTrapped() {
  while (!followed_.empty()) {
    After(followed_.begin()->first, std::nullopt);
  }
  if (recording_) {
    recording_->files.SettleIf(
        [](const TrackedFile& file) { return !file.IsUntrapped(); });
  }
}

void Recorder::Write() {
  if (previous_) {
    std::exchange(previous_, nullptr)->log.Sync();
  }
  if (recording_) {
    recording_->log.Write();
    if (!tick_.running()) {
      tick_.Start(kTick, [this] { OnTick(); });
    }
  }
}

void Recorder::OnTick() {
  const Nanos idle_since = MonotonicCoarse() - kTick;
  SettleClosed(/*polls=*/true);
  recording_->files.SettleIf([idle_since](const TrackedFile& file) {
    return file.phase == TrackedFile::Phase::kWriting &&
           (file.is_locked || file.last_call <= idle_since);
  });
  recording_->log.Sync();
  if (last_call_ > idle_since || closes_.needs_polling()) {
    tick_.Start(kTick, [this] { OnTick(); });
  }
}

}  // namespace ssi::undo
