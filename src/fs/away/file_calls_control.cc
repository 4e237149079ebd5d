// The part of FileCalls for listings, fcntl and ioctl on local fds.
#include <dirent.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <vector>

#include "fs/away/file_calls.h"
#include "fs/shared/file_stat.h"
#include "process/kernel.h"
#include "process/memory/memory.h"

namespace ssi {

namespace {

// Executes getdents64 with the inode numbers that the mount shows.
std::int64_t ListInMount(int directory, mfs::MountView view,
                         const Notification& call) {
  constexpr std::uint32_t kMaxSize = 1 << 20;
  std::vector<std::byte> entries(
      std::min(static_cast<std::uint32_t>(call.args[2]), kMaxSize));
  const dev_t device = StatFile(directory).value_or(FileStat()).file_system;
  const off_t position = ::lseek(directory, 0, SEEK_CUR);
  const ssize_t size = ::getdents64(directory, entries.data(), entries.size());
  if (size <= 0) {
    return size < 0 ? -errno : 0;
  }
  entries.resize(static_cast<std::size_t>(size));
  for (std::size_t at = 0; at < entries.size();) {
    dirent64 head{};
    std::memcpy(&head, &entries[at], offsetof(dirent64, d_name));
    head.d_ino = view.InodeOf(device, head.d_ino);
    std::memcpy(&entries[at], &head, offsetof(dirent64, d_name));
    at += head.d_reclen;
  }
  if (!WriteMemory(call.thread, RemoteAddr{call.args[1]}, entries)) {
    ::lseek(directory, position, SEEK_SET);
    return -EFAULT;
  }
  return size;
}

}  // namespace

void FileCalls::AnswerHere(std::int64_t result) {
  files_.fast_path().CountMissed();
  thread_.Count(call_, GuestThreadInterface::Made::kHere);
  thread_.Answer(result);
}

bool FileCalls::OnList() {
  const int fd = file_call_.number;
  if (!table_.IsDirectory(fd) && !files_.deferred().Has(fd)) {
    return false;
  }
  if (!IsInMount(fd)) {
    ExecuteInOrder();
    return true;
  }
  const FileTable::Opened opened = OpenedOf(fd);
  const auto root =
      std::ranges::find_if(files_.directories(), &SharedDirectory::IsInMount);
  if (!opened || root == files_.directories().end()) {
    return false;
  }
  if (!WaitsForOrder({.acquires = true})) {
    const std::int64_t result = ListInMount(opened->get(), root->view(), call_);
    files_.fences().OnAcquired();
    AnswerHere(result);
  }
  return true;
}

bool FileCalls::OnFlags() {
  if (!table_.IsHere(file_call_.number)) {
    return false;
  }
  Ask([this](std::int64_t result) {
    if (result == 0 && table_.IsHere(file_call_.number)) {
      ::fcntl(table_.OpenedOf(file_call_.number)->get(), F_SETFL,
              call_.args[2]);
      table_.SetStatusFlags(file_call_.number, static_cast<int>(call_.args[2]));
    }
    thread_.Answer(result);
  });
  return true;
}

// Returns false if home must execute the call.
bool FileCalls::OnControl() {
  const int fd = file_call_.number;
  const auto command = static_cast<std::uint32_t>(call_.args[1]);
  if (call_.number == SYS_ioctl) {
    if (command == FIOCLEX || command == FIONCLEX) {
      table_.SetCloseOnExec(fd, fd, std::nullopt);
    }
    // These change the status flags at home.
    if ((command == FIONBIO || command == FIOASYNC) && table_.HasPosition(fd)) {
      files_.Leave(FileTable::File(fd), call_.thread,
                   [this] { thread_.Answer(kRestartNoIntr); });
      return true;
    }
    return command == FICLONE && OnClone();
  }
  if (call_.number != SYS_fcntl || !table_.HasPosition(fd)) {
    return false;
  }
  if (command == F_GETFL) {
    AnswerHere(table_.FileOf(fd).flags);
    return true;
  }
  return (command == F_GETFD || command == F_SETFD) && OnFdFlags();
}

// Another thread's execve could overtake an asynchronous F_SETFD.
bool FileCalls::OnFdFlags() {
  const int fd = file_call_.number;
  if (static_cast<int>(call_.args[1]) == F_GETFD) {
    const std::optional<bool> closes = table_.CloseOnExec(fd);
    if (closes) {
      AnswerHere(*closes ? FD_CLOEXEC : 0);
    }
    return closes.has_value();
  }
  const bool closes = (call_.args[2] & FD_CLOEXEC) != 0;
  if (table_.CloseOnExec(fd) != closes) {
    if (!files_.guest().HasOneThread()) {
      table_.SetCloseOnExec(fd, fd, std::nullopt);
      return false;
    }
    Change change;
    change.kind = Change::Kind::kFdFlags;
    change.descriptor = fd;
    change.mask = closes ? FD_CLOEXEC : 0;
    thread_.Tell(change);
    table_.SetCloseOnExec(fd, fd, closes);
  }
  AnswerHere(0);
  return true;
}

// cp tries FICLONE for each file. The mount does not have it.
bool FileCalls::OnClone() {
  const int to = file_call_.number;
  const auto from = static_cast<int>(call_.args[2]);
  if (IsInMount(to) && IsInMount(from)) {
    AnswerHere(-EOPNOTSUPP);
    return true;
  }
  if (table_.AreaOf(to) != Area::kChannel ||
      table_.AreaOf(from) != Area::kChannel ||
      table_.StateOf(from) != FileTable::State::kShared ||
      table_.StateOf(to) != FileTable::State::kShared) {
    return false;
  }
  ExecuteInOrder();
  return true;
}

}  // namespace ssi
