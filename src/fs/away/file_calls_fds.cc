// The part of FileCalls for calls that allocate or free fds: open, dup, close.
#include <fcntl.h>
#include <linux/close_range.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <optional>
#include <utility>

#include "fs/away/file_calls.h"
#include "fs/away/open_locally.h"
#include "fs/order/call_effects.h"
#include "process/kernel.h"
#include "process/procfs/fd_info.h"

namespace ssi {

namespace {

// Whether the fd that a call returns has FD_CLOEXEC, if the registers tell.
std::optional<bool> SetsCloseOnExec(const Notification& call) {
  switch (call.number) {
    case SYS_open:
      return (call.args[1] & O_CLOEXEC) != 0;
    case SYS_openat:
    case SYS_dup3:
      return (call.args[2] & O_CLOEXEC) != 0;
    case SYS_fcntl:
      return static_cast<int>(call.args[1]) == F_DUPFD_CLOEXEC;
    case SYS_dup:
    case SYS_dup2:
      return false;
    default:
      return std::nullopt;
  }
}

}  // namespace

// If the filter lets one of these fds through, the thread stops, the filter is
// tightened, and the call restarts.
bool FileCalls::WaitsForFilter(int first, int last) {
  const bool waits = !table_.MayChange(first, last);
  if (waits) {
    thread_.Answer(kRestartNoIntr);
  }
  return waits;
}

// Whether home may close the fd after the process has resumed. This is unsafe
// if another thread could be given the fd first, or if other processes could
// notice a lingering lock. A lingering writer (ETXTBSY) is hidden like
// write-behind, but an undo log must see the file as it was closed, and
// in the mount that would send the next open home too.
bool FileCalls::CanCloseAsync() const {
  const int fd = file_call_.number;
  if (call_.number != SYS_close || !table_.IsHere(fd) ||
      table_.FileOf(fd).awaited || thread_.IsTorn() ||
      !files_.guest().HasOneThread()) {
    return false;
  }
  if (table_.StateOf(fd) != FileTable::State::kShared) {
    return table_.StateOf(fd) == FileTable::State::kDevice;
  }
  const auto place = files_.names().FindOpen(table_.FileOf(fd).path, nullptr);
  return files_.deferred().HoldsNoLocks() &&
         (!PossibleEffects(table_, fd).releases ||
          (place && !place->in.lookups_only && !place->in.IsInMount() &&
           !files_.order().untrapped().releases));
}

// The home supervisor inspects the fd without waiting for the agent, so a call
// at home must first flush any asynchronous close.
void FileCalls::Map(const Notification& call) {
  auto map = [this, call](std::int64_t result) {
    if (IsRestart(result) || thread_.IsTorn()) {
      thread_.Answer(kRestartNoIntr);
      return;
    }
    has_pending_close_ = false;
    files_.mapper().Begin(thread_, call);
  };
  if (!has_pending_close_ || call.number != SYS_mmap ||
      table_.IsHere(file_call_.number) ||
      !thread_.Ask(SYS_fcntl, {call.args[4], F_GETFD}, map)) {
    files_.mapper().Begin(thread_, call);
  }
}

bool FileCalls::OnClose() {
  if (WaitsForFilter(file_call_.number, file_call_.other)) {
    return true;
  }
  if (!table_.Has(file_call_.number, file_call_.other)) {
    return false;
  }
  if (CanCloseAsync()) {
    Change change;
    change.kind = Change::Kind::kClose;
    change.descriptor = file_call_.number;
    thread_.Tell(change);
    has_pending_close_ = true;
    if (PossibleEffects(table_, file_call_.number).releases) {
      files_.order().OnWriteBehind();
    }
    files_.deferred().OnMade(call_, file_call_, 0);
    table_.Close(file_call_.number, file_call_.other, call_.thread);
    ExecuteLocally();
    return true;
  }
  if (call_.number == SYS_close_range && call_.args[2] != 0 &&
      call_.args[2] != CLOSE_RANGE_UNSHARE) {
    return false;  // it only sets close-on-exec, or is invalid
  }
  // Another thread can be given these fds and use them before the reply
  // arrives, so they count as home fds from now on.
  for (int fd : table_.FdsOf(FileTable::kWithPosition)) {
    if (file_call_.number <= fd && fd <= file_call_.other) {
      SendOffset(fd);
    }
  }
  const auto had =
      table_.Close(file_call_.number, file_call_.other, call_.thread);
  Ask([this, had](std::int64_t result) { OnClosed(had, result); });
  return true;
}

void FileCalls::OnClosed(const std::vector<int>& had, std::int64_t result) {
  if (IsRestart(result) || thread_.IsTorn()) {
    table_.CloseInStop(had);  // a stop follows
    files_.deferred().InvalidateFds();
  }
  if (result != 0 || thread_.IsTorn()) {
    thread_.Answer(result);
    return;
  }
  if (file_call_.other >= supervisor::kFirstReservedFd) {
    files_.fast_path_directories().OnLost();
  }
  thread_.ContinueInKernel();
}

// Home allocates the new fd.
bool FileCalls::OnCopy() {
  const int copy = file_call_.other;
  if (WaitsForFilter(copy, copy)) {
    return true;
  }
  if (copy == file_call_.number ||
      (!table_.IsHere(file_call_.number) && !table_.IsHere(copy))) {
    return false;
  }
  SendAwaitedOffsets(copy, copy);
  Ask([this](std::int64_t result) {
    if (result < 0) {
      thread_.Answer(result);
    } else {
      OnCopied(static_cast<int>(result));
    }
  });
  return true;
}

void FileCalls::OnCopied(int copy) {
  const int fd = file_call_.number;
  table_.Leave(copy, copy);
  if (table_.IsHere(fd) && Put(table_.OpenedOf(fd), copy)) {
    table_.Copy(fd, copy);
    table_.SetCloseOnExec(copy, copy, SetsCloseOnExec(call_));
    if (table_.IsDirectory(copy)) {
      files_.deferred().OnDirectory(copy);
    }
  } else if (table_.HasPosition(fd)) {
    Leave(FileTable::File(fd), copy);  // two nodes cannot share an offset
    return;
  }
  thread_.Answer(copy);
}

// Installs the file in the guest unless another thread is about to close that
// fd.
bool FileCalls::Put(const FileTable::Opened& opened, int fd) {
  auto is_open = [this, fd] {
    return FdInfo::Read(files_.guest().pid(), fd).IsOpen();
  };
  return opened && !supervisor::IsReservedFd(fd) &&
         !(table_.IsBeingClosed(fd) && is_open()) &&
         thread_.AddFd(opened->get(), fd);
}

void FileCalls::OnOpened(std::int64_t result) {
  if (!IsRestart(result)) {
    files_.order().EndFence(before_open_, AccessOrder::Cache::kStale);
  }
  const auto file = files_.TakeOffer(result);
  const bool is_shared =
      file && file->version == 0 && file->device == Device::kNone;
  auto take = [this, file, is_shared, result](const FileTable::Opened& opened) {
    const auto fd = static_cast<int>(result);
    if ((!is_shared || files_.MayUseDirectly(*file)) && Put(opened, fd)) {
      files_.Add(*file, opened);
      table_.SetCloseOnExec(fd, fd, SetsCloseOnExec(call_));
      if (table_.IsDirectory(fd)) {
        files_.deferred().OnDirectory(fd);
      }
    }
    // Another thread may have written the file and begun to close it.
    if (is_shared && !files_.guest().HasOneThread() &&
        files_.order().HasReachableWrites() &&
        files_.order().NeedsFence({.releases = true})) {
      AnswerAfterFence(result);
    } else {
      thread_.Answer(result);
    }
  };
  constexpr int kCostOfOpen = 8;  // notifications
  files_.fast_path().CountMissed(is_shared ? kCostOfOpen : 0);
  if (!file || (is_shared && files_.guest().IsSizeLimited())) {
    thread_.Answer(result);
  } else {
    OpenOffered(*file, take);
  }
}

// The guest can resolve paths from a directory, so that must be confined.
void FileCalls::OpenOffered(const SharedFile& file,
                            std::function<void(FileTable::Opened)> then) {
  const SharedDirectories& directories = files_.directories();
  const bool may_block =
      file.device == Device::kNone && AnyMayBlock(directories);
  if (file.version != 0) {
    then(files_.OpenCached(file));
  } else if ((file.flags & O_DIRECTORY) != 0) {
    const FastPathDirectories& confined = files_.fast_path_directories();
    if (!confined.AreInstalled()) {
      then(nullptr);
      return;
    }
    RunMaybeBlocking<FileTable::Opened>(
        may_block, workers_,
        [tree = confined.confined_tree(), file] {
          return AtPosition(tree->Open(file.path, file.inode), file);
        },
        std::move(then));
  } else if (!may_block) {
    then(OpenLocally(directories, file));
  } else {
    workers_.Run<FileTable::Opened>(
        [directories, file] {
          return OpenAllLocally(directories, {&file, 1})[0];
        },
        std::move(then));
  }
}

}  // namespace ssi
