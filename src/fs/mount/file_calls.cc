#include "fs/mount/file_calls.h"

#include <dirent.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <string_view>
#include <utility>
#include <vector>

#include <climits>

#include "fs/mount/lock_calls.h"
#include "fs/mount/same_at_home.h"
#include "fs/shared/file_stat.h"
#include "fs/shared/inode_numbers.h"
#include "fs/shared/parked_file.h"

namespace ssi::mfs {

namespace {

using wire::FileAnswer;
using wire::FileCall;

void TimeToWire(const timespec& time, wire::FileTime& out) {
  out.set_seconds(time.tv_sec);
  out.set_nanoseconds(time.tv_nsec);
}
timespec TimeFrom(const wire::FileTime& time) {
  return {time.seconds(), time.nanoseconds()};
}

void FactsToWire(const struct stat& info, wire::FileFacts& out) {
  out.set_inode(UniqueInode(info.st_dev, info.st_ino));
  out.set_node_inode(info.st_ino);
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

Status Checked(long result) {
  return result < 0 ? FailErrno(errno, "serve a file") : Status();
}

std::string PathOfFd(int fd) {
  return fmt::format("/proc/self/fd/{}", fd);
}

// Times advance by the kernel's tick, or on some file systems by seconds.
bool IsRacy(const timespec& changed) {
  using namespace std::chrono_literals;
  return SystemClock().Real() - InNanos(changed) <
         (changed.tv_nsec == 0 ? Nanos(2s) : Nanos(20ms));
}

Status Describe(int fd, FileAnswer& answer) {
  struct stat info{};
  SSI_TRY(Checked(::fstat(fd, &info)));
  wire::FileFacts& facts = *answer.mutable_facts();
  FactsToWire(info, facts);
  facts.set_is_racy(IsRacy(info.st_ctim));
  if (S_ISDIR(info.st_mode)) {
    facts.set_mount(StatFile(fd).value_or(FileStat()).mount);
  }
  return {};
}

Status ReadDirectory(int fd, const FileCall& call, FileAnswer& answer) {
  constexpr std::size_t kSmallestBuffer = 4096;
  std::vector<char> buffer(
      std::clamp<std::size_t>(call.size(), kSmallestBuffer, kMaxReadSize / 8));
  struct stat info{};
  SSI_TRY(Checked(::fstat(fd, &info)));
  SSI_TRY(Checked(::lseek(fd, static_cast<off_t>(call.offset()), SEEK_SET)));
  const ssize_t size = ::getdents64(fd, buffer.data(), buffer.size());
  SSI_TRY(Checked(size));
  for (std::size_t at = 0; at < static_cast<std::size_t>(size);) {
    dirent64 head{};
    std::memcpy(&head, &buffer[at], offsetof(dirent64, d_name));
    wire::ListedFile& file = *answer.add_files();
    file.set_name(&buffer[at + offsetof(dirent64, d_name)]);
    file.set_next(static_cast<std::uint64_t>(head.d_off));
    file.mutable_facts()->set_inode(UniqueInode(info.st_dev, head.d_ino));
    file.mutable_facts()->set_mode(DTTOIF(head.d_type));
    at += head.d_reclen;
  }
  return {};
}

Status StatFileSystem(int fd, FileAnswer& answer) {
  struct statvfs system{};
  SSI_TRY(Checked(::fstatvfs(fd, &system)));
  auto& space = *answer.mutable_space();
  space.set_block(system.f_frsize);
  space.set_blocks(system.f_blocks);
  space.set_free(system.f_bfree);
  space.set_available(system.f_bavail);
  space.set_files(system.f_files);
  space.set_files_free(system.f_ffree);
  space.set_longest_name(static_cast<std::uint32_t>(system.f_namemax));
  return {};
}

Status ReadLink(int fd, FileAnswer& answer) {
  std::array<char, PATH_MAX> text{};
  const ssize_t size = ::readlinkat(fd, "", text.data(), text.size());
  SSI_TRY(Checked(size));
  answer.set_data(text.data(), static_cast<std::size_t>(size));
  return {};
}

Status FindOrigin(int fd, const std::string& path, FileAnswer& answer) {
  SSI_ASSIGN(const Mounts mounts, ReadMounts());
  if (const auto origin = OriginOfTree(fd, path, mounts)) {
    answer.mutable_origin()->set_name(origin->name);
    answer.mutable_origin()->set_exported_as(origin->exported_as);
  }
  return {};
}

Status ReadFrom(int file, const FileCall& call, FileAnswer& answer) {
  std::string& data = *answer.mutable_data();
  data.resize(std::min<std::size_t>(call.size(), kMaxReadSize));
  const ssize_t size = ::pread(file, data.data(), data.size(),
                               static_cast<off_t>(call.offset()));
  SSI_TRY(Checked(size));
  data.resize(static_cast<std::size_t>(size));
  return {};
}

Status WriteTo(int file, const FileCall& call, FileAnswer& answer) {
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast): only read
  iovec part{const_cast<char*>(call.data().data()), call.data().size()};
  const bool appends = (call.flags() & O_APPEND) != 0;
  const ssize_t size =
      ::pwritev2(file, &part, 1, static_cast<off_t>(call.offset()),
                 appends ? RWF_APPEND : 0);
  SSI_TRY(Checked(size));
  answer.set_size(static_cast<std::uint32_t>(size));
  return {};
}

Status UseOpen(int file, const FileCall& call, FileAnswer& answer) {
  const auto offset = static_cast<off_t>(call.offset());
  switch (call.what()) {
    case FileCall::LOOK:
      return Describe(file, answer);
    case FileCall::READ:
      return ReadFrom(file, call, answer);
    case FileCall::READ_DIRECTORY:
      return ReadDirectory(file, call, answer);
    case FileCall::WRITE:
      return WriteTo(file, call, answer);
    case FileCall::LOCK_WHOLE:
    case FileCall::LOCK_RANGE:
    case FileCall::TEST_RANGE:
      return MakeLockCall(file, call, answer);
    case FileCall::SYNC:
      return Checked(::fsync(file));
    case FileCall::SET_SIZE:
      return Checked(::ftruncate(file, offset));
    case FileCall::ALLOCATE:
      return Checked(::fallocate(file, static_cast<int>(call.mode()), offset,
                                 static_cast<off_t>(call.length())));
    default:
      return FailErrno(ENOSYS, "serve a file");
  }
}

// `fd` may have O_PATH. Its name in /proc leads to a symbolic link itself.
Status UseInode(int fd, const FileCall& call, FileAnswer& answer) {
  const std::string path = PathOfFd(fd);
  const std::array times = {TimeFrom(call.accessed()),
                            TimeFrom(call.modified())};
  switch (call.what()) {
    case FileCall::LOOK:
      return Describe(fd, answer);
    case FileCall::SPACE:
      return StatFileSystem(fd, answer);
    case FileCall::READ_LINK:
      return ReadLink(fd, answer);
    case FileCall::FIND_ORIGIN:
      return FindOrigin(fd, call.path(), answer);
    case FileCall::MAY_USE:
      return Checked(::access(path.c_str(), static_cast<int>(call.mode())));
    case FileCall::SET_MODE:
      return Checked(::chmod(path.c_str(), call.mode()));
    case FileCall::SET_OWNER:
      return Checked(
          ::fchownat(fd, "", call.user(), call.group(), AT_EMPTY_PATH));
    case FileCall::SET_TIMES:
      return Checked(::utimensat(AT_FDCWD, path.c_str(), times.data(), 0));
    case FileCall::SET_SIZE:
      return Checked(
          ::truncate(path.c_str(), static_cast<off_t>(call.offset())));
    default:
      return FailErrno(ENOSYS, "serve a file");
  }
}

}  // namespace

// The root's inode is not known.
Result<FileCalls::File> FileCalls::Resolve(const std::string& path,
                                           const wire::KnownInode& known,
                                           int flags) {
  for (const File& file :
       {files_.Find(known.file()), files_.FindHeld(known.number())}) {
    if (file) {
      return file;
    }
  }
  auto opened = ssi::Open(path, O_PATH | flags);
  struct stat info{};
  const bool is_gone =
      opened ? ::fstat(opened->get(), &info) != 0 ||
                   UniqueInode(info.st_dev, info.st_ino) != known.number()
             : opened.error().sys_errno == ENOENT ||
                   opened.error().sys_errno == ENOTDIR;
  if (known.number() != 0 && is_gone) {
    return FailErrno(ESTALE, "find {}", path);
  }
  SSI_ASSIGN(UniqueFd fd, std::move(opened));
  return std::make_shared<const UniqueFd>(std::move(fd));
}

Result<FileCalls::Entry> FileCalls::ResolveEntry(
    const std::string& path, const wire::KnownInode& directory) {
  const std::size_t name = path.rfind('/') + 1;
  SSI_ASSIGN(File file, Resolve(path.substr(0, name), directory, O_DIRECTORY));
  return Entry{std::move(file), path.substr(name)};
}

Status FileCalls::LookUp(const FileCall& call, FileAnswer& answer) {
  SSI_ASSIGN(const Entry entry, ResolveEntry(call.path(), call.inode()));
  const bool is_parked =
      call.path().starts_with(fmt::format("/{}", ParkedFile::kNamePrefix));
  SSI_ASSIGN(
      UniqueFd fd,
      is_parked
          ? ParkedFile::Fetch(entry.name.substr(ParkedFile::kNamePrefix.size()))
          : UniqueFd(::openat(entry.directory->get(), entry.name.c_str(),
                              O_PATH | O_NOFOLLOW | O_CLOEXEC)));
  SSI_TRY(Checked(fd.get()));
  SSI_TRY(Describe(fd.get(), answer));
  // A directory is rarely replaced, and a held one could not be unmounted.
  if (is_parked || !S_ISDIR(answer.facts().mode())) {
    files_.Hold(answer.facts().inode(),
                std::make_shared<const UniqueFd>(std::move(fd)),
                SystemClock().Monotonic());
  }
  return {};
}

// A guest's description may allow what the file's mode does not. Of the held
// files, only a parked one lacks O_PATH.
UniqueFd FileCalls::ShareParked(const FileCall& call, int flags) {
  const File parked = files_.FindHeld(call.inode().number());
  const int has = parked ? ::fcntl(parked->get(), F_GETFL) : O_PATH;
  if ((has & (O_PATH | O_ACCMODE)) != (flags & O_ACCMODE) ||
      (flags & O_TRUNC) != 0) {
    errno = EACCES;
    return {};
  }
  files_.Release(call.inode().number());
  ::fcntl(parked->get(), F_SETFL, has & ~O_APPEND);
  return UniqueFd(::fcntl(parked->get(), F_DUPFD_CLOEXEC, 0));
}

// O_NONBLOCK keeps a FIFO from blocking the connection. Only regular files and
// directories are served: a FIFO's data belongs to this node.
Status FileCalls::Open(const FileCall& call, FileAnswer& answer) {
  const int flags =
      static_cast<int>(call.flags()) | O_NONBLOCK | O_NOCTTY | O_CLOEXEC;
  Entry entry;
  if ((flags & O_CREAT) != 0) {
    SSI_ASSIGN(entry, ResolveEntry(call.path(), call.inode()));
  } else {
    SSI_ASSIGN(entry.directory, Resolve(call.path(), call.inode(), O_NOFOLLOW));
  }
  UniqueFd file(entry.name.empty()
                    ? ::open(PathOfFd(entry.directory->get()).c_str(),
                             flags & ~(O_NOFOLLOW | O_CREAT))
                    : ::openat(entry.directory->get(), entry.name.c_str(),
                               flags, call.mode()));
  if (!file.valid() && errno == EACCES && entry.name.empty()) {
    file = ShareParked(call, flags);
  }
  SSI_TRY(Checked(file.get()));
  SSI_TRY(Describe(file.get(), answer));
  if (!S_ISREG(answer.facts().mode()) && (flags & O_DIRECTORY) == 0) {
    return FailErrno(ENXIO, "open {}", call.path());
  }
  constexpr mode_t kWritable = S_IWUSR | S_IWGRP | S_IWOTH;
  answer.set_is_read_only((answer.facts().mode() & kWritable) == 0 ||
                          ::access(PathOfFd(file.get()).c_str(), W_OK) != 0);
  answer.set_file(files_.Add(std::move(file)));
  return {};
}

// NFS would keep a removed file under another name for as long as it is held.
void FileCalls::ReleaseOnNfs(const Entry& entry) {
  struct statfs system{};
  struct stat info{};
  if (::fstatfs(entry.directory->get(), &system) == 0 &&
      system.f_type == NFS_SUPER_MAGIC &&
      ::fstatat(entry.directory->get(), entry.name.c_str(), &info,
                AT_SYMLINK_NOFOLLOW) == 0) {
    files_.Release(UniqueInode(info.st_dev, info.st_ino));
  }
}

Status FileCalls::ChangeEntry(const FileCall& call) {
  SSI_ASSIGN(const Entry entry, ResolveEntry(call.path(), call.inode()));
  const int at = entry.directory->get();
  const char* name = entry.name.c_str();
  if (call.what() == FileCall::MAKE_DIRECTORY) {
    return Checked(::mkdirat(at, name, call.mode()));
  }
  if (call.what() == FileCall::MAKE_LINK) {
    return Checked(::symlinkat(call.other().c_str(), at, name));
  }
  if (call.what() != FileCall::RENAME) {
    ReleaseOnNfs(entry);
    return Checked(::unlinkat(
        at, name, call.what() == FileCall::REMOVE ? 0 : AT_REMOVEDIR));
  }
  SSI_ASSIGN(const Entry other, ResolveEntry(call.other(), call.other_inode()));
  ReleaseOnNfs(other);
  return Checked(::renameat2(at, name, other.directory->get(),
                             other.name.c_str(), call.flags()));
}

Status FileCalls::Link(const FileCall& call) {
  SSI_ASSIGN(const File file, Resolve(call.path(), call.inode(), O_NOFOLLOW));
  SSI_ASSIGN(const Entry other, ResolveEntry(call.other(), call.other_inode()));
  return Checked(::linkat(AT_FDCWD, PathOfFd(file->get()).c_str(),
                          other.directory->get(), other.name.c_str(),
                          AT_SYMLINK_FOLLOW));
}

Status FileCalls::Dispatch(const FileCall& call, FileAnswer& answer) {
  if (call.what() == FileCall::CLOSE) {
    return files_.Close(call.file()) ? Status()
                                     : FailErrno(EBADF, "close a file");
  }
  if (call.file() != 0) {
    const File file = files_.Find(call.file());
    if (!file) {
      return FailErrno(EBADF, "serve a file");
    }
    if (call.what() != FileCall::OPEN_TO_LOCK) {
      return UseOpen(file->get(), call, answer);
    }
    SSI_ASSIGN(UniqueFd holder, OpenToLock(file->get()));
    answer.set_file(files_.Add(std::move(holder)));
    return {};
  }
  if (call.names_entry()) {
    return LookUp(call, answer);
  }
  switch (call.what()) {
    case FileCall::OPEN:
      return Open(call, answer);
    case FileCall::LINK:
      return Link(call);
    case FileCall::MAKE_DIRECTORY:
    case FileCall::MAKE_LINK:
    case FileCall::REMOVE:
    case FileCall::REMOVE_DIRECTORY:
    case FileCall::RENAME:
      return ChangeEntry(call);
    default:
      break;
  }
  SSI_ASSIGN(const File file, Resolve(call.path(), call.inode(), O_NOFOLLOW));
  return UseInode(file->get(), call, answer);
}

FileAnswer FileCalls::Make(const FileCall& call) {
  FileAnswer answer;
  if (const Status made = Dispatch(call, answer); !made) {
    answer.Clear();
    answer.set_error(made.error().sys_errno != 0 ? made.error().sys_errno
                                                 : EIO);
  }
  return answer;
}

}  // namespace ssi::mfs
