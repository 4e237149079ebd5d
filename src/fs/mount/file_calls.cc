#include "fs/mount/file_calls.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <string>
#include <string_view>
#include <utility>

#include "fs/mount/inode_numbers.h"

namespace ssi::mfs {

namespace {

constexpr std::size_t kMaxReadSize = std::size_t{512} << 10;
constexpr int kMaxListEntries = 1000;

void TimeToWire(const timespec& time, wire::FileTime& out) {
  out.set_seconds(time.tv_sec);
  out.set_nanoseconds(time.tv_nsec);
}
timespec TimeFrom(const wire::FileTime& time) {
  return {time.seconds(), time.nanoseconds()};
}

void FactsToWire(const struct stat& info, wire::FileFacts& out) {
  out.set_inode(UniqueInode(info.st_dev, info.st_ino));
  out.set_mode(info.st_mode);
  out.set_links(static_cast<std::uint32_t>(info.st_nlink));
  out.set_user(info.st_uid);
  out.set_group(info.st_gid);
  out.set_device(info.st_rdev);
  out.set_size(static_cast<std::uint64_t>(info.st_size));
  out.set_blocks(static_cast<std::uint64_t>(info.st_blocks));
  TimeToWire(info.st_atim, *out.mutable_accessed());
  TimeToWire(info.st_mtim, *out.mutable_modified());
  TimeToWire(info.st_ctim, *out.mutable_changed());
}

// Stores errno in `answer` if the syscall failed.
void StoreErrno(long result, wire::FileAnswer& answer) {
  if (result < 0) {
    answer.set_error(errno);
  }
}

void List(const wire::FileCall& call, wire::FileAnswer& answer) {
  const std::unique_ptr<DIR, int (*)(DIR*)> directory(
      ::opendir(call.path().c_str()), &::closedir);
  if (!directory) {
    answer.set_error(errno);
    return;
  }
  std::uint64_t number = 0;
  while (const dirent* entry = ::readdir(directory.get())) {
    const std::string_view name = entry->d_name;
    if (name == "." || name == ".." || number++ < call.offset()) {
      continue;
    }
    struct stat info {};
    if (::fstatat(::dirfd(directory.get()), entry->d_name, &info,
                  AT_SYMLINK_NOFOLLOW) != 0) {
      info.st_mode = DTTOIF(entry->d_type);  // it may have been deleted
    }
    auto& file = *answer.add_files();
    file.set_name(entry->d_name);
    FactsToWire(info, *file.mutable_facts());
    if (answer.files_size() == kMaxListEntries) {
      return;
    }
  }
}

void StatFileSystem(const wire::FileCall& call, wire::FileAnswer& answer) {
  struct statvfs system {};
  StoreErrno(::statvfs(call.path().c_str(), &system), answer);
  auto& space = *answer.mutable_space();
  space.set_block(system.f_frsize);
  space.set_blocks(system.f_blocks);
  space.set_free(system.f_bfree);
  space.set_available(system.f_bavail);
  space.set_files(system.f_files);
  space.set_files_free(system.f_ffree);
  space.set_longest_name(static_cast<std::uint32_t>(system.f_namemax));
}

void ReadLink(const wire::FileCall& call, wire::FileAnswer& answer) {
  std::array<char, PATH_MAX> text{};
  const ssize_t size =
      ::readlink(call.path().c_str(), text.data(), text.size());
  StoreErrno(size, answer);
  if (size > 0) {
    answer.set_data(text.data(), static_cast<std::size_t>(size));
  }
}

void ReadFrom(int file, const wire::FileCall& call, wire::FileAnswer& answer) {
  std::string& data = *answer.mutable_data();
  data.resize(std::min<std::size_t>(call.size(), kMaxReadSize));
  const ssize_t size = ::pread(file, data.data(), data.size(),
                               static_cast<off_t>(call.offset()));
  StoreErrno(size, answer);
  data.resize(static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
}

void WriteTo(int file, const wire::FileCall& call, wire::FileAnswer& answer) {
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast): only read
  iovec part{const_cast<char*>(call.data().data()), call.data().size()};
  const bool appends = (call.flags() & O_APPEND) != 0;
  const ssize_t size =
      ::pwritev2(file, &part, 1, static_cast<off_t>(call.offset()),
                 appends ? RWF_APPEND : 0);
  StoreErrno(size, answer);
  answer.set_size(static_cast<std::uint32_t>(std::max<ssize_t>(size, 0)));
}

void UseOpen(int file, const wire::FileCall& call, wire::FileAnswer& answer) {
  switch (call.what()) {
    case wire::FileCall::READ:
      ReadFrom(file, call, answer);
      return;
    case wire::FileCall::WRITE:
      WriteTo(file, call, answer);
      return;
    case wire::FileCall::SYNC:
      StoreErrno(::fsync(file), answer);
      return;
    case wire::FileCall::SET_SIZE:
      StoreErrno(::ftruncate(file, static_cast<off_t>(call.offset())), answer);
      return;
    case wire::FileCall::ALLOCATE:
      StoreErrno(::fallocate(file, static_cast<int>(call.mode()),
                             static_cast<off_t>(call.offset()),
                             static_cast<off_t>(call.length())),
                 answer);
      return;
    default:
      answer.set_error(ENOSYS);
      return;
  }
}

int SetTimes(const wire::FileCall& call) {
  const std::array times = {TimeFrom(call.accessed()),
                            TimeFrom(call.modified())};
  return ::utimensat(AT_FDCWD, call.path().c_str(), times.data(),
                     AT_SYMLINK_NOFOLLOW);
}

// Executes the calls that return only a status.
int Do(const wire::FileCall& call) {
  const char* path = call.path().c_str();
  const char* other = call.other().c_str();
  switch (call.what()) {
    case wire::FileCall::MAY_USE:
      return ::access(path, static_cast<int>(call.mode()));
    case wire::FileCall::MAKE_DIRECTORY:
      return ::mkdir(path, call.mode());
    case wire::FileCall::REMOVE:
      return ::unlink(path);
    case wire::FileCall::REMOVE_DIRECTORY:
      return ::rmdir(path);
    case wire::FileCall::RENAME:
      return ::renameat2(AT_FDCWD, path, AT_FDCWD, other, call.flags());
    case wire::FileCall::LINK:
      return ::link(path, other);
    case wire::FileCall::MAKE_LINK:
      return ::symlink(other, path);
    case wire::FileCall::SET_MODE:
      return ::chmod(path, call.mode());
    case wire::FileCall::SET_OWNER:
      return ::lchown(path, call.user(), call.group());
    case wire::FileCall::SET_TIMES:
      return SetTimes(call);
    case wire::FileCall::SET_SIZE:
      return ::truncate(path, static_cast<off_t>(call.offset()));
    default:
      errno = ENOSYS;
      return -1;
  }
}

}  // namespace

FileCalls::File FileCalls::Find(std::uint64_t file) {
  const std::scoped_lock lock(mutex_);
  auto found = files_.find(file);
  return found == files_.end() ? nullptr : found->second;
}

// O_NONBLOCK keeps a FIFO from blocking the connection. Only regular files are
// served: a FIFO's data belongs to this node.
void FileCalls::Open(const wire::FileCall& call, wire::FileAnswer& answer) {
  auto opened = ssi::Open(
      call.path(), static_cast<int>(call.flags()) | O_NONBLOCK | O_NOCTTY,
      call.mode());
  struct stat info {};
  if (!opened) {
    answer.set_error(opened.error().sys_errno);
  } else if (::fstat(opened->get(), &info) != 0 || !S_ISREG(info.st_mode)) {
    answer.set_error(ENXIO);
  } else {
    const std::scoped_lock lock(mutex_);
    FactsToWire(info, *answer.mutable_facts());
    answer.set_file(++last_);
    files_[last_] = std::make_shared<const UniqueFd>(*std::move(opened));
  }
}

void FileCalls::Close(std::uint64_t file, wire::FileAnswer& answer) {
  const std::scoped_lock lock(mutex_);
  if (files_.erase(file) == 0) {
    answer.set_error(EBADF);
  }
}

wire::FileAnswer FileCalls::Make(const wire::FileCall& call) {
  wire::FileAnswer answer;
  struct stat info {};
  const bool of_open = call.file() != 0 && call.what() != wire::FileCall::CLOSE;
  const File file = of_open ? Find(call.file()) : nullptr;
  if (of_open && !file) {
    answer.set_error(EBADF);
    return answer;
  }
  switch (call.what()) {
    case wire::FileCall::LOOK:
      StoreErrno(file ? ::fstat(file->get(), &info)
                      : ::lstat(call.path().c_str(), &info),
                 answer);
      FactsToWire(info, *answer.mutable_facts());
      break;
    case wire::FileCall::LIST:
      List(call, answer);
      break;
    case wire::FileCall::SPACE:
      StatFileSystem(call, answer);
      break;
    case wire::FileCall::READ_LINK:
      ReadLink(call, answer);
      break;
    case wire::FileCall::OPEN:
      Open(call, answer);
      break;
    case wire::FileCall::CLOSE:
      Close(call.file(), answer);
      break;
    default:
      if (file) {
        UseOpen(file->get(), call, answer);
      } else {
        StoreErrno(Do(call), answer);
      }
      break;
  }
  return answer;
}

}  // namespace ssi::mfs
