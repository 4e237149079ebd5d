#include "checkpoint/undo/record/content_changes.h"

#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include "checkpoint/undo/log/file_info.h"
#include "checkpoint/undo/record/appends.h"
#include "process/descriptors/file_descriptions.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/threads.h"

namespace ssi::undo {

namespace {

using FilePhase = TrackedFile::Phase;

// Returns nullopt unless it is a regular file that the log covers.
std::optional<AccessedFile> FileOfFd(Recording& recording, HostPid thread,
                                     int fd) {
  std::string access = FdPath(thread, fd);
  auto info = ReadCachedInfo(access);
  if (!info || !S_ISREG(info->mode()) || info->links() == 0) {
    return std::nullopt;
  }
  FilePtr file = recording.files.Find(*info);
  if (!file) {
    const Place place = recording.paths.OfFd(thread, fd);
    if (!place.is_covered || !FdInfo::Read(thread, fd).IsWritable()) {
      return std::nullopt;
    }
    file = recording.files.Track(place, ReadInfo(access).value_or(*info));
  }
  return AccessedFile{std::move(file), std::move(access), *std::move(info)};
}

void CheckFreshVersion(Recording& recording, const AccessedFile& accessed) {
  const auto& [file, access, info] = accessed;
  if (file->version) {
    recording.files.CheckVersion(
        *file, access,
        file->info.is_on_network() ? ReadInfo(access).value_or(info) : info);
  }
}

Handling Overwrite(Recording& recording, const AccessedFile& accessed,
                   const Extent& range) {
  const auto& [file, access, info] = accessed;
  CheckFreshVersion(recording, accessed);
  if (!recording.contents.Save(file->old, range, access, file->path)) {
    return Handling::Defer();
  }
  recording.contents.AddChecksums(file->old, access);
  recording.files.BeginWriting(file, FilePhase::kWriting);
  recording.repeats.Drop(*file);
  recording.displaced.OnMade(file->path);
  recording.effects.OnWrite(file);
  ++file->calls_running;
  file->last_call = MonotonicCoarse();
  return Handling::Follow([accessed](Handling::CallResult result) {
    TrackedFile& written = *accessed.file;
    // On NFS, a stat would flush each write.
    if (--written.calls_running == 0 && result &&
        written.phase == FilePhase::kWriting && !written.info.is_on_network()) {
      if (auto now = ReadInfo(accessed.access);
          now && IsSameInode(*now, written.info)) {
        written.version = *std::move(now);
      }
    }
    return WatchedFds();
  });
}

// Whoever shares an inherited stream shares its offset too. Their write extends
// the file first, and moves the offset when it returns. Returns true, and
// updates `stream`, if that is why the two differ.
bool FollowToEnd(AccessedFile& stream, const FileChange& write) {
  const auto offset = AwaitPosition({ProcessOf(write.thread), write.file.fd});
  auto now = ReadCachedInfo(stream.access);
  if (!offset || !now || std::cmp_less(*offset, stream.info.size()) ||
      std::cmp_greater(*offset, now->size())) {
    return false;
  }
  stream.info = *std::move(now);
  return true;
}

void MarkLocked(Recording& recording, TrackedFile& file) {
  if (!std::exchange(file.is_locked, true)) {
    recording.log.Add(MakeRecord(Record::LOCKED, file.id));
  }
}

WatchedFds TrapsFor(const TrackedFile& file, FdOfThread holder) {
  if (!file.NeedsGuard()) {
    return file.IsUntrapped() ? WatchedFds() : WatchedFds::Writes(holder.fd);
  }
  WatchedFds traps = WatchedFds::Rewinds(holder.fd);
  if (const FdInfo fd = FdInfo::Read(holder.thread, holder.fd);
      fd.IsReadable() || ((fd.flags & O_APPEND) == 0 &&
                          std::cmp_less(fd.position, file.old.size))) {
    traps.Add(WatchedFds::Writes(holder.fd));
  }
  return traps;
}

// Only the calling process can get new traps now. If another one may write at
// the new offset, all must be saved.
Handling Rewind(Recording& recording, const AccessedFile& accessed,
                HostPid thread) {
  TrackedFile& file = *accessed.file;
  WatchedFds traps;
  for (const FdOfThread& writer : WritersInJob(file.info)) {
    if (ProcessOf(writer.thread) != ProcessOf(thread)) {
      recording.files.BeginWriting(accessed.file, FilePhase::kExposed);
      return recording.SaveAll(file, accessed.access) ? Handling()
                                                      : Handling::Defer();
    }
    traps.Add(WatchedFds::Writes(writer.fd));
  }
  recording.files.EndUntrappedWrites(file);
  return {{.watch = traps}};
}

}  // namespace

bool IsWriteProtected(const std::string& path) {
  return ::faccessat(AT_FDCWD, path.c_str(), W_OK, AT_EACCESS) != 0 &&
         (errno == EROFS ||
          (errno == EACCES &&
           ReadCachedInfo(path).value_or(FileInfo()).owner() != ::geteuid()));
}

WatchedFds OnOpened(Recording& recording, const FilePtr& file,
                    FdOfThread holder, std::uint64_t flags) {
  Record opened = MakeRecord(Record::OPENED, file->id);
  opened.set_flags(flags);
  recording.log.Add(opened);
  recording.files.MarkActive(file);
  file->is_reopened = true;
  if (IsWriteAheadLog(file->path)) {
    MarkLocked(recording, *file);
  }
  if ((flags & O_APPEND) == 0 || file->IsUntrapped()) {
    recording.closes.Add(
        file, holder.fd < 0 ? file->path : FdPath(holder.thread, holder.fd),
        holder, (flags & O_ACCMODE) == O_RDWR);
  }
  return TrapsFor(*file, holder);
}

Handling BeforeWrite(Recording& recording, const FileChange& change) {
  auto accessed = FileOfFd(recording, change.thread, change.file.fd);
  if (!accessed ||
      (accessed->file->IsUntrapped() && !accessed->file->NeedsGuard())) {
    return {};
  }
  TrackedFile& file = *accessed->file;
  const FdInfo fd = FdInfo::Read(change.thread, change.file.fd);
  if (!fd.IsWritable()) {
    return {};
  }
  // The relay checks its streams, and a reader would break a lease.
  file.old.needs_checksums &= !file.is_stream && !fd.HasLease();
  constexpr std::uint64_t kNoAppend = 0x20;  // RWF_NOAPPEND, Linux 6.9
  const bool appends =
      (change.flags & RWF_APPEND) != 0 ||
      ((fd.flags & O_APPEND) != 0 && (change.flags & kNoAppend) == 0);
  // Where it goes depends on the writes that are under way.
  if ((appends || !change.offset) && file.calls_running > 0 &&
      MonotonicCoarse() - file.last_call < kMaxCallWait) {
    return Handling::Defer();
  }
  const std::uint64_t size = accessed->info.size();
  const std::uint64_t offset =
      appends ? size
              : change.offset.value_or(static_cast<std::uint64_t>(fd.position));
  if (file.IsUntrapped() && offset >= file.old.size) {
    return {};
  }
  if (file.phase == FilePhase::kSettled &&
      (appends || (file.is_stream && !change.offset &&
                   (offset == size || FollowToEnd(*accessed, change))))) {
    return BeforeAppend(recording, *accessed, change);
  }
  return Overwrite(recording, *accessed, {offset, change.length});
}

Handling BeforeOverwrite(Recording& recording, const FileChange& change) {
  const Place place = recording.Resolve(change.thread, change.file);
  const auto info = ReadInfo(place.access);
  const FilePtr file = info && S_ISREG(info->mode())
                           ? recording.files.Track(place, *info)
                           : nullptr;
  if (!file || (!change.file.path.empty() && IsWriteProtected(place.access))) {
    return {};
  }
  return Overwrite(recording, {file, place.access, *info},
                   {change.offset.value_or(0), change.length});
}

Handling BeforeMap(Recording& recording, const FileChange& change) {
  for (const int fd : change.fds) {
    const auto accessed = FileOfFd(recording, change.thread, fd);
    if (!accessed || !FdInfo::Read(change.thread, fd).IsWritable()) {
      continue;
    }
    CheckFreshVersion(recording, *accessed);
    if (!recording.SaveAll(*accessed->file, accessed->access)) {
      return Handling::Defer();
    }
    recording.files.BeginWriting(accessed->file, FilePhase::kExposed);
    recording.closes.Add(accessed->file, accessed->access, {},
                         /*can_map=*/true);
  }
  return {};
}

Handling BeforeSeek(Recording& recording, const FileChange& change) {
  const std::string access = FdPath(change.thread, change.file.fd);
  const auto info = ReadCachedInfo(access);
  const FilePtr file = info ? recording.files.Find(*info) : nullptr;
  if (!file || !file->NeedsGuard()) {
    return {};
  }
  const FdInfo fd = FdInfo::Read(change.thread, change.file.fd);
  const auto origin = change.flags == SEEK_CUR ? fd.position
                      : change.flags == SEEK_END
                          ? static_cast<std::int64_t>(info->size())
                          : 0;
  const bool goes_back =
      change.distance < static_cast<std::int64_t>(file->old.size) - origin;
  return goes_back && fd.IsWritable()
             ? Rewind(recording, {file, access, *info}, change.thread)
             : Handling();
}

Handling BeforeDuplicate(Recording& recording, const FileChange& change) {
  if (change.file.fd >= 0 &&
      !FileOfFd(recording, change.thread, change.file.fd)) {
    return {};
  }
  return Handling::Follow(
      [&recording, thread = change.thread](Handling::CallResult result) {
        const int fd = static_cast<int>(result.value_or(-1));
        const auto accessed = FileOfFd(recording, thread, fd);
        WatchedFds traps =
            accessed ? TrapsFor(*accessed->file, {thread, fd}) : WatchedFds();
        // It may be a new database, whose writes are trapped from its first
        // lock.
        if (accessed && FdInfo::Read(thread, fd).IsReadable()) {
          traps.Add(WatchedFds::Writes(fd));
        }
        return traps;
      });
}

Handling BeforeLock(Recording& recording, const FileChange& change) {
  if (change.kind == FileChange::Kind::kUnlock) {
    recording.files.SettleIf([](const TrackedFile& file) {
      // The lock may guard another file. On NFS, settling one flushes it.
      return file.phase == FilePhase::kWriting &&
             (file.is_locked || !file.info.is_on_network());
    });
    return {};
  }
  const auto accessed = FileOfFd(recording, change.thread, change.file.fd);
  if (!accessed || accessed->file->is_locked) {
    return {};
  }
  const FilePtr& file = accessed->file;
  MarkLocked(recording, *file);
  // A database that the job has just created may get other writers.
  if (file->phase == FilePhase::kExposed && accessed->info.size() == 0 &&
      recording.closes.IsOnlyOpen(file, {change.thread, change.file.fd}) &&
      !IsMappedShared(change.thread, file->info)) {
    recording.files.Settle(*file, accessed->access, Record::SETTLED);
    return {{.watch = WatchedFds::Writes(change.file.fd)}};
  }
  return {};
}

Handling BeforeSetAttribute(Recording& recording, const FileChange& change) {
  if (change.file.path.empty()) {  // the common case, as in tar and cp
    const auto info = ReadCachedInfo(FdPath(change.thread, change.file.fd));
    if (const FilePtr file = info ? recording.files.Find(*info) : nullptr;
        file && file->is_new && file->phase == FilePhase::kExposed) {
      return {};
    }
  }
  const Place place = recording.Resolve(change.thread, change.file);
  const auto info = ReadInfo(place.access);
  const FilePtr file = info && !S_ISCHR(info->mode())
                           ? recording.files.Track(place, *info)
                           : nullptr;
  if (!file) {
    return {};
  }
  if (change.kind != FileChange::Kind::kSetTimes) {
    // A new owner or ACL changes the mode too.
    recording.files.SaveAttribute(*file, Record::MODE, place.access);
    if (change.kind == FileChange::Kind::kSetXattr) {
      recording.files.SaveAttribute(*file, Record::XATTRS, place.access);
    }
    return {};
  }
  if (file->phase == FilePhase::kExtensible) {
    // Its time no longer shows whether the job has written.
    recording.files.BeginWriting(file, FilePhase::kExposed);
  }
  recording.files.SaveAttribute(*file, Record::TIME, place.access);
  if (!S_ISREG(info->mode())) {
    return {};
  }
  // Also if it is exposed: a close that is noticed meanwhile must not settle
  // it.
  ++file->calls_running;
  return Handling::Follow(
      [&recording, file, place](Handling::CallResult /*result*/) {
        --file->calls_running;
        if (file->phase != FilePhase::kExposed) {
          recording.files.Settle(*file, place.access, Record::SETTLED);
        }
        return WatchedFds();
      });
}

}  // namespace ssi::undo
