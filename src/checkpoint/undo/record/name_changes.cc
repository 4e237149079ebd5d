#include "checkpoint/undo/record/name_changes.h"

#include <sys/stat.h>

#include <cstdio>

#include "checkpoint/undo/log/file_info.h"
#include "checkpoint/undo/record/content_changes.h"
#include "checkpoint/undo/record/name_call.h"
#include "process/procfs/proc_files.h"

namespace ssi::undo {

namespace {

std::optional<FileInfo> InfoAt(const std::string& path) {
  auto info = ReadCachedInfo(path);
  return info ? std::optional(*std::move(info)) : std::nullopt;
}

// A call that is bound to fail gets no record. If the job were killed during
// it, the log would claim that a missing directory exists.
bool IsVacant(const Slot& slot) {
  return !slot.info && slot.directory;
}

// Without a result, the call has succeeded if the slot has changed.
bool HasSucceeded(Handling::CallResult result, const Slot& slot) {
  if (result) {
    return *result >= 0;
  }
  const auto now = InfoAt(slot.place.access);
  return now && slot.info ? !IsSameInode(*now, *slot.info) : now || slot.info;
}

Handling FollowCall(const NameCall& call, const Slot& slot) {
  return Handling::Follow(
      [call = call, slot](Handling::CallResult result) mutable {
        call.Finish(HasSucceeded(result, slot));
        return WatchedFds();
      });
}

// An open that can write, create or truncate.
class OpenCall {
 public:
  OpenCall(Recording& recording, const FileChange& change, Slot slot)
      : recording_(recording),
        call_(recording),
        thread_(change.thread),
        flags_(change.flags),
        slot_(std::move(slot)) {}

  // Returns false if the call must be deferred.
  bool Begin() {
    if (!slot_.info) {
      if (MayCreate() && IsVacant(slot_)) {
        call_.Create(slot_, flags_);
      }
      return true;
    }
    file_ = IsExclusive() ? nullptr
                          : recording_.files.Track(slot_.place, *slot_.info);
    if (file_ && (flags_ & O_TRUNC) != 0) {
      if (!recording_.SaveAll(*file_, slot_.place.access)) {
        return false;
      }
      recording_.repeats.Drop(*file_);
      recording_.displaced.OnMade(file_->path);
      recording_.files.BeginWriting(file_, TrackedFile::Phase::kWriting);
      ++file_->calls_running;
    }
    return true;
  }

  WatchedFds operator()(Handling::CallResult result) {
    const bool truncates = file_ && (flags_ & O_TRUNC) != 0;
    if (truncates) {
      --file_->calls_running;
    }
    const int fd = static_cast<int>(result.value_or(-1));
    const std::string access =
        fd < 0 ? slot_.place.access : FdPath(thread_, fd);
    const auto info = result.value_or(0) < 0 ? std::nullopt : InfoAt(access);
    // Another program may have made it possible just in time.
    if (info && result && !IsVacant(slot_) &&
        (slot_.info ? IsExclusive() : MayCreate())) {
      call_.Create(slot_, flags_);
    }
    const FilePtr created = call_.Finish(info.has_value(), info);
    if (!info || !S_ISREG(info->mode())) {
      return {};
    }
    if (created) {
      OnCreated(created, access, result ? *info : FileInfo());
    } else if (!file_ || !IsSameInode(file_->info, *info)) {
      return WatchedFds::Writes(
          fd);  // it has just been replaced; a write will record it
    } else if (truncates && IsUntrapped() && result) {
      recording_.files.BeginWriting(file_, TrackedFile::Phase::kExposed);
    } else if (truncates && file_->phase != TrackedFile::Phase::kExposed) {
      recording_.files.Settle(*file_, access, Record::SETTLED);
    }
    return (flags_ & O_ACCMODE) == O_RDONLY
               ? WatchedFds()
               : OnOpened(recording_, created ? created : file_, {thread_, fd},
                          flags_);
  }

 private:
  [[nodiscard]] bool MayCreate() const { return (flags_ & O_CREAT) != 0; }
  [[nodiscard]] bool IsExclusive() const {
    return (flags_ & (O_CREAT | O_EXCL)) == (O_CREAT | O_EXCL);
  }
  // What touch(1) creates may get other programs' lines before it is closed.
  [[nodiscard]] bool IsUntrapped() const {
    const bool is_touch = (flags_ & (O_ACCMODE | O_TRUNC | O_EXCL)) == O_WRONLY;
    return !is_touch && (flags_ & O_APPEND) == 0 &&
           (flags_ & O_ACCMODE) != O_RDONLY &&
           !IsWriteAheadLog(slot_.place.path);
  }

  // Another program may have created it at the same moment.
  void OnCreated(const FilePtr& file, const std::string& access,
                 const FileInfo& now) {
    file->version.emplace();
    recording_.files.CheckVersion(*file, access, now);
    if ((flags_ & O_APPEND) != 0) {
      return;
    }
    file->version.reset();
    file->phase = TrackedFile::Phase::kExposed;
    if (!IsUntrapped()) {
      recording_.files.Settle(*file, access, Record::SETTLED);
    }
  }

  Recording& recording_;
  NameCall call_;
  HostPid thread_;
  std::uint64_t flags_;
  Slot slot_;
  FilePtr file_;  // that was there before
};

Slot SlotOf(Recording& recording, HostPid thread, const FileName& name) {
  return Slot::Read(recording.Resolve(thread, name));
}

// Whether a rename is bound to fail or to do nothing. mv(1) tries one before it
// copies.
bool IsVoidRename(const Slot& from, const Slot& to, std::uint64_t flags) {
  return !from.info || !from.directory || !to.directory ||
         from.directory->device() != to.directory->device() ||
         (to.info ? (flags & RENAME_NOREPLACE) != 0 ||
                        KeyOf(*from.info) == KeyOf(*to.info)
                  : (flags & RENAME_EXCHANGE) != 0);
}

}  // namespace

Handling BeforeOpen(Recording& recording, const FileChange& change) {
  Slot slot = SlotOf(recording, change.thread, change.file);
  const bool matters = slot.info ? S_ISREG(slot.info->mode()) &&
                                       (slot.place.is_covered ||
                                        recording.files.Find(*slot.info))
                                 : slot.place.is_covered;
  if (!matters || (slot.info && (change.flags & O_TRUNC) != 0 &&
                   IsWriteProtected(slot.place.access))) {
    return {};
  }
  OpenCall call(recording, change, std::move(slot));
  return call.Begin() ? Handling::Follow(std::move(call)) : Handling::Defer();
}

Handling BeforeCreate(Recording& recording, const FileChange& change) {
  const Slot slot = SlotOf(recording, change.thread, change.file);
  if (!slot.place.is_covered) {
    return {};
  }
  NameCall call(recording);
  const bool is_possible = IsVacant(slot);
  if (is_possible) {
    call.Create(slot, 0);
  }
  return Handling::Follow([&recording, call, slot,
                           is_possible](Handling::CallResult result) mutable {
    const bool succeeded = HasSucceeded(result, slot);
    if (succeeded && !is_possible && result) {
      call.Create(slot,
                  0);  // another program has made it possible just in time
    }
    if (const FilePtr file = call.Finish(succeeded, InfoAt(slot.place.access));
        file && S_ISREG(file->info.mode())) {
      recording.files.Settle(*file, file->path, Record::CLOSED);
    }
    return WatchedFds();
  });
}

Handling BeforeLink(Recording& recording, const FileChange& change) {
  const Slot from = SlotOf(recording, change.thread, change.source);
  const Slot to = SlotOf(recording, change.thread, change.file);
  if (!from.info || S_ISDIR(from.info->mode())) {
    return {};
  }
  // It may be written through the new name, even if that is not covered.
  recording.files.Track(from.place, *from.info);
  NameCall call(recording);
  if (IsVacant(to)) {
    call.Link(from, to);
  }
  return Handling::Follow([call, from,
                           to](Handling::CallResult result) mutable {
    if (result == 0 && !IsVacant(to)) {
      call.Link(from, to);  // another program has made it possible just in time
    }
    call.Finish(HasSucceeded(result, to));
    return WatchedFds();
  });
}

Handling BeforeRemove(Recording& recording, const FileChange& change) {
  const Slot slot = SlotOf(recording, change.thread, change.file);
  if (!slot.info || !slot.place.is_covered) {
    return {};
  }
  NameCall call(recording);
  if (!call.Preserve(slot, /*is_move=*/false)) {
    return Handling::Defer();
  }
  call.Remove();
  return FollowCall(call, slot);
}

Handling BeforeRename(Recording& recording, const FileChange& change) {
  const Slot from = SlotOf(recording, change.thread, change.source);
  const Slot to = SlotOf(recording, change.thread, change.file);
  if ((!from.place.is_covered && !to.place.is_covered) ||
      IsVoidRename(from, to, change.flags)) {
    return {};
  }
  const bool is_exchange = (change.flags & RENAME_EXCHANGE) != 0;
  NameCall call(recording);
  if (from.place.is_covered != to.place.is_covered) {
    // To the log, one file is removed and the other is created.
    if (!call.Preserve(from, /*is_move=*/true) ||
        !call.Preserve(to, is_exchange)) {
      return Handling::Defer();
    }
    call.Remove();
    call.Link(from, to);
    if (is_exchange) {
      call.Link(to, from);
    }
    return FollowCall(call, to);
  }
  if (!is_exchange && !call.Preserve(to, /*is_move=*/false)) {
    return Handling::Defer();
  }
  call.Rename(from, to, is_exchange);
  return Handling::Follow([&recording, call, from, to,
                           is_exchange](Handling::CallResult result) mutable {
    const bool succeeded = HasSucceeded(result, to);
    call.Finish(succeeded);
    if (succeeded) {
      recording.files.OnRenamed(*from.info, from.place.path, to.place.path,
                                is_exchange);
    }
    return WatchedFds();
  });
}

}  // namespace ssi::undo
