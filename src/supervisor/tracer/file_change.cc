#include "supervisor/tracer/file_change.h"

#include <linux/aio_abi.h>
#include <linux/falloc.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/un.h>
#include <sys/xattr.h>

#include <cstring>

#include <climits>

#include "process/procfs/proc_files.h"
#include "supervisor/tracer/trapped_calls.h"

namespace ssi {

namespace {

bool DecodeOpen(std::uint64_t nr, const CallArgs& args, FileChange& change) {
  // struct open_how begins with the flags.
  change.flags = nr == SYS_creat     ? O_WRONLY | O_CREAT | O_TRUNC
                 : nr == SYS_openat2 ? ReadObject<std::uint64_t>(
                                           change.thread, RemoteAddr{args[2]})
                                           .value_or(0)
                                     : args.at(nr == SYS_open ? 1 : 2);
  change.file.follows =
      (change.flags & O_NOFOLLOW) == 0 &&
      (change.flags & (O_CREAT | O_EXCL)) != (O_CREAT | O_EXCL);
  return (change.flags & O_PATH) == 0 &&
         (change.flags & (O_ACCMODE | O_CREAT | O_TRUNC)) != 0;
}

bool DecodeWrite(std::uint64_t nr, const CallArgs& args, FileChange& change) {
  constexpr std::uint64_t kMaxTransfer = 0x7ffff000;  // write(2)
  if (nr == SYS_sendfile) {
    change.length = args[3];
  } else if (nr == SYS_splice || nr == SYS_copy_file_range) {
    change.length = args[4];
    if (args[3] != 0) {
      change.offset =
          ReadObject<std::uint64_t>(change.thread, RemoteAddr{args[3]})
              .value_or(0);
    }
  } else if (nr == SYS_write || nr == SYS_pwrite64) {
    change.data = {{args[1], args[2]}};
  } else {
    static_assert(sizeof(MemoryRun) == sizeof(iovec));
    change.data.resize(args[2] <= IOV_MAX ? args[2] : 0);
    if (!ReadMemory(change.thread, RemoteAddr{args[1]},
                    std::as_writable_bytes(std::span(change.data)))) {
      return false;
    }
  }
  for (const MemoryRun& run : change.data) {
    change.length += std::min(run.size, kMaxTransfer);
  }
  change.length = std::min(change.length, kMaxTransfer);
  if ((nr == SYS_pwrite64 || nr == SYS_pwritev || nr == SYS_pwritev2) &&
      args[3] != UINT64_MAX) {
    change.offset = args[3];
  }
  change.flags = nr == SYS_pwritev2 ? args[5] : 0;
  return change.length > 0;
}

void DecodeOverwrite(std::uint64_t nr, const CallArgs& args,
                     FileChange& change) {
  change.offset = nr == SYS_ioctl ? 0 : args.at(nr == SYS_fallocate ? 2 : 1);
  change.length = FileChange::kToTheEnd;
  if (nr == SYS_fallocate &&
      (args[1] & (FALLOC_FL_COLLAPSE_RANGE | FALLOC_FL_INSERT_RANGE)) == 0) {
    const bool only_allocates =
        static_cast<unsigned>(args[1]) <= FALLOC_FL_KEEP_SIZE;
    change.length = only_allocates ? 0 : std::min(args[3], change.length);
  }
}

std::vector<int> FdsWrittenByAio(HostPid thread, const CallArgs& args) {
  std::vector<int> fds;
  for (std::uint64_t i = 0; i < args[1]; ++i) {
    const auto address =
        ReadObject<RemoteAddr>(thread, RemoteAddr{args[2] + i * sizeof(iocb*)});
    const auto request =
        ReadObject<iocb>(thread, address.value_or(RemoteAddr{}));
    if (!request) {
      break;
    }
    if (request->aio_lio_opcode == IOCB_CMD_PWRITE ||
        request->aio_lio_opcode == IOCB_CMD_PWRITEV) {
      fds.push_back(static_cast<int>(request->aio_fildes));
    }
  }
  return fds;
}

// Returns "" unless the socket gets a name in the file system.
std::string PathOfBind(HostPid thread, const CallArgs& args) {
  sockaddr_un address{};
  const auto bytes = std::as_writable_bytes(std::span(&address, 1));
  ReadMemoryPrefix(thread, RemoteAddr{args[1]},
                   bytes.first(std::min(args[2], bytes.size())));
  return {address.sun_path,
          address.sun_family == AF_UNIX
              ? ::strnlen(address.sun_path, sizeof address.sun_path)
              : 0};
}

bool IsUnlock(HostPid thread, std::uint64_t nr, const CallArgs& args) {
  // struct flock begins with the type.
  return nr == SYS_flock
             ? (args[1] & LOCK_UN) != 0
             : ReadObject<short>(thread, RemoteAddr{args[2]}).value_or(0) ==
                   F_UNLCK;
}

bool MayReceiveFds(HostPid thread, std::uint64_t nr, const CallArgs& args) {
  const bool has_room =
      nr == SYS_recvmmsg || ReadObject<msghdr>(thread, RemoteAddr{args[1]})
                                    .value_or(msghdr())
                                    .msg_controllen > 0;
  return has_room && IsUnixSocket(thread, static_cast<int>(args[0]));
}

// Returns false if the call changes nothing after all.
bool DecodeDetails(std::uint64_t nr, const CallArgs& args, FileChange& change) {
  using enum FileChange::Kind;
  switch (change.kind) {
    case kOpen:
      return DecodeOpen(nr, args, change);
    case kWrite:
      return DecodeWrite(nr, args, change);
    case kOverwrite:
      DecodeOverwrite(nr, args, change);
      return true;
    case kMap:
      change.fds = nr == SYS_mmap ? std::vector{change.file.fd}
                                  : FdsWrittenByAio(change.thread, args);
      return true;
    case kSeek:
      change.flags = nr == SYS_lseek ? args[2] & UINT32_MAX : SEEK_CUR;
      change.distance = nr == SYS_lseek ? static_cast<off_t>(args[1]) : 0;
      return true;
    case kReceive:
      return MayReceiveFds(change.thread, nr, args);
    case kCreate:
      if (nr == SYS_bind) {
        change.file.path = PathOfBind(change.thread, args);
      }
      return !change.file.path.empty();
    case kRemove:
      change.flags = nr == SYS_unlinkat ? args[2] : 0;
      change.flags |= nr == SYS_rmdir ? AT_REMOVEDIR : 0U;
      return true;
    case kRename:
      change.flags = nr == SYS_renameat2 ? args[4] : 0;
      return true;
    case kLock:
      change.kind = IsUnlock(change.thread, nr, args) ? kUnlock : kLock;
      return true;
    default:
      return true;
  }
}

}  // namespace

bool IsUnixSocket(HostPid thread, int fd) {
  std::array<char, 32> name{};
  ::getxattr(FdPath(thread, fd).c_str(), "system.sockprotoname", name.data(),
             name.size() - 1);
  return std::string_view(name.data()).starts_with("UNIX");
}

std::optional<FileChange> DecodeFileChange(HostPid thread, std::uint64_t nr,
                                           const CallArgs& args) {
  const TrappedCall* call = FindTrappedCall(nr, args);
  if (call == nullptr || !call->kind) {
    return std::nullopt;
  }
  auto file = ReadFileName(thread, call->file, args);
  auto source = ReadFileName(thread, call->source, args);
  if (!file || !source) {
    return std::nullopt;
  }
  FileChange change;
  change.kind = *call->kind;
  change.thread = thread;
  change.file = *std::move(file);
  change.source = *std::move(source);
  if (!DecodeDetails(nr, args, change) ||
      change.offset.value_or(0) > FileChange::kToTheEnd) {
    return std::nullopt;
  }
  return change;
}

}  // namespace ssi
