#include "supervisor/tracer/trapped_calls.h"

#include <linux/audit.h>
#include <linux/fs.h>
#include <linux/seccomp.h>
#include <netinet/in.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include <cstddef>

#include "process/tracing/parasite_address.h"

namespace ssi {

namespace trapped {
namespace {

using enum FileChange::Kind;
using Test = ArgumentTest::Kind;

constexpr ArgumentTest Is(std::uint32_t arg, std::uint32_t value,
                          std::uint32_t mask = UINT32_MAX) {
  return {Test::kEquals, arg, value, mask};
}
constexpr ArgumentTest Written(std::uint32_t arg) {
  return {Test::kWrittenFd, arg};
}
constexpr ArgumentTest Rewound(std::uint32_t arg) {
  return {Test::kRewoundFd, arg};
}
constexpr ArgumentTest Watched(std::uint32_t arg) {
  return {Test::kEitherFd, arg};
}
constexpr ArgumentTest MayWrite(std::uint32_t arg) {
  return {Test::kAnyBit, arg, O_ACCMODE | O_CREAT | O_TRUNC};
}

constexpr ArgumentTest IsNot(std::uint32_t arg, std::uint32_t value) {
  return {Test::kDiffers, arg, value};
}

constexpr NameArguments kFd{0};
constexpr NameArguments kEntry{-1, 0};
constexpr NameArguments kFollowed{-1, 0, true};
constexpr NameArguments kEntryAt{0, 1};
constexpr NameArguments FollowedAt(int at_flags = -1) {
  return {0, 1, true, at_flags};
}

// Newer than the oldest headers that ssi builds with.
constexpr std::uint32_t kFchmodat2 = 452;
constexpr std::uint32_t kSetxattrat = 463;
constexpr std::uint32_t kRemovexattrat = 466;

// Adjacent rows with equal tests share their code. Writes come first, since
// they run the filter most often.
constexpr TrappedCall kCalls[] = {
    {SYS_write, kWrite, kFd, {Written(0)}},
    {SYS_writev, kWrite, kFd, {Written(0)}},
    {SYS_sendfile, kWrite, kFd, {Written(0)}},
    {SYS_pwrite64, kWrite, kFd, {Watched(0)}},
    {SYS_pwritev, kWrite, kFd, {Watched(0)}},
    {SYS_pwritev2, kWrite, kFd, {Watched(0)}},
    {SYS_ftruncate, kOverwrite, kFd, {Watched(0)}},
    {SYS_fallocate, kOverwrite, kFd, {Watched(0)}},
    {SYS_dup, kDuplicate, kFd, {Watched(0)}},
    {SYS_dup2, kDuplicate, kFd, {Watched(0)}},
    {SYS_dup3, kDuplicate, kFd, {Watched(0)}},
    {SYS_splice, kWrite, {2}, {Watched(2)}},
    {SYS_copy_file_range, kWrite, {2}, {Watched(2)}},
    {SYS_mmap,
     kMap,
     {4},
     {Is(2, PROT_WRITE, PROT_WRITE | PROT_EXEC),
      Is(3, MAP_SHARED, MAP_SHARED | MAP_ANONYMOUS), Written(4)}},
    {SYS_lseek, kSeek, kFd, {IsNot(2, SEEK_CUR), Rewound(0)}},
    {SYS_lseek, kSeek, kFd, {ArgumentTest{Test::kNegative, 1}, Rewound(0)}},
    {SYS_fcntl, kSeek, kFd, {Is(1, F_SETFL), Is(2, 0, O_APPEND), Rewound(0)}},
    {SYS_recvmsg, kReceive, kFd, {ArgumentTest{Test::kReceives}}},
    {SYS_recvmmsg, kReceive, kFd, {ArgumentTest{Test::kReceives}}},
    {SYS_ioctl, kOverwrite, kFd, {Is(1, FICLONE)}},
    {SYS_ioctl, kOverwrite, kFd, {Is(1, FICLONERANGE)}},
    {SYS_fcntl, kDuplicate, kFd, {Is(1, F_DUPFD), Watched(0)}},
    {SYS_fcntl, kDuplicate, kFd, {Is(1, F_DUPFD_CLOEXEC), Watched(0)}},
    {SYS_fcntl, kLock, kFd, {Is(1, F_SETLK)}},
    {SYS_fcntl, kLock, kFd, {Is(1, F_SETLKW)}},
    {SYS_fcntl, kLock, kFd, {Is(1, F_OFD_SETLK)}},
    {SYS_fcntl, kLock, kFd, {Is(1, F_OFD_SETLKW)}},
    {SYS_open, kOpen, kFollowed, {MayWrite(1)}},
    {SYS_openat, kOpen, FollowedAt(), {MayWrite(2)}},
    {SYS_openat2, kOpen, FollowedAt()},
    {SYS_creat, kOpen, kFollowed},
    {SYS_flock, kLock, kFd},
    {SYS_io_submit, kMap},
    {SYS_pidfd_getfd, kDuplicate},
    // Not the SOCK_SEQPACKET of CRIU and ssi, nor glibc's probe for nscd.
    {SYS_socketpair,
     kUnixSocket,
     {},
     {Is(1, 0, SOCK_SEQPACKET & ~SOCK_STREAM)}},
    {SYS_socket,
     kUnixSocket,
     {},
     {Is(0, AF_UNIX), Is(1, SOCK_STREAM, ~unsigned{SOCK_CLOEXEC})}},
    {SYS_truncate, kOverwrite, kFollowed},
    {SYS_mkdir, kCreate, kEntry},
    {SYS_mkdirat, kCreate, kEntryAt},
    {SYS_mknod, kCreate, kEntry},
    {SYS_mknodat, kCreate, kEntryAt},
    {SYS_symlink, kCreate, {-1, 1}},
    {SYS_symlinkat, kCreate, {1, 2}},
    {SYS_bind, kCreate},
    {SYS_link, kLink, {-1, 1}, {}, kEntry},
    {SYS_linkat, kLink, {2, 3}, {}, {0, 1, false, 4}},
    {SYS_unlink, kRemove, kEntry},
    {SYS_unlinkat, kRemove, kEntryAt},
    {SYS_rmdir, kRemove, kEntry},
    {SYS_rename, kRename, {-1, 1}, {}, kEntry},
    {SYS_renameat, kRename, {2, 3}, {}, kEntryAt},
    {SYS_renameat2, kRename, {2, 3}, {}, kEntryAt},
    {SYS_chmod, kSetMode, kFollowed},
    {SYS_fchmod, kSetMode, kFd},
    {SYS_fchmodat, kSetMode, FollowedAt()},
    {kFchmodat2, kSetMode, FollowedAt(3)},
    {SYS_chown, kSetOwner, kFollowed},
    {SYS_lchown, kSetOwner, kEntry},
    {SYS_fchown, kSetOwner, kFd},
    {SYS_fchownat, kSetOwner, FollowedAt(4)},
    {SYS_utime, kSetTimes, kFollowed},
    {SYS_utimes, kSetTimes, kFollowed},
    {SYS_futimesat, kSetTimes, FollowedAt()},
    {SYS_utimensat, kSetTimes, FollowedAt(3)},
    {SYS_setxattr, kSetXattr, kFollowed},
    {SYS_lsetxattr, kSetXattr, kEntry},
    {SYS_fsetxattr, kSetXattr, kFd},
    {kSetxattrat, kSetXattr, FollowedAt(2)},
    {SYS_removexattr, kSetXattr, kFollowed},
    {SYS_lremovexattr, kSetXattr, kEntry},
    {SYS_fremovexattr, kSetXattr, kFd},
    {kRemovexattrat, kSetXattr, FollowedAt(2)},
    {SYS_io_uring_enter},
    // The address at which CRIU's parasite connects has none of these sizes.
    {SYS_connect, {}, {}, {Is(2, sizeof(sockaddr_in))}},
    {SYS_connect, {}, {}, {Is(2, sizeof(sockaddr_in6))}},
    {SYS_connect, {}, {}, {Is(2, sizeof(sockaddr_storage))}},
    // An ignored signal ends these in a traced thread, and the kernel does not
    // tell how much time was left.
    {SYS_epoll_wait, {}, {}, {IsNot(3, 0)}},
    {SYS_epoll_pwait, {}, {}, {IsNot(3, 0)}},
    {SYS_epoll_pwait2},
    {SYS_semtimedop},
    {SYS_rt_sigtimedwait},
    // For signal_shield.h.
    {SYS_rt_sigpending},
    {SYS_signalfd},
    {SYS_signalfd4},
    {SYS_ptrace, {}, {}, {Is(0, PTRACE_TRACEME)}},
    {SYS_ptrace, {}, {}, {Is(0, PTRACE_ATTACH)}},
    {SYS_ptrace, {}, {}, {Is(0, PTRACE_SEIZE)}},
    {SYS_seccomp,
     {},
     {},
     {Is(0, SECCOMP_SET_MODE_FILTER), IsNot(5, kOwnFilterMark)}},
    {SYS_prctl, {}, {}, {Is(0, PR_SET_SECCOMP), Is(1, SECCOMP_MODE_FILTER)}},
    // ssi's own fork snapshots have CLONE_VFORK too.
    {SYS_clone, {}, {}, {Is(0, CLONE_UNTRACED, CLONE_UNTRACED | CLONE_VFORK)}},
};

using Ids = IdCall::Kind;
constexpr IdNamingCall kIdNamingCalls[] = {
    {SYS_stat, Ids::kGetOwner, kFollowed, 1},
    {SYS_lstat, Ids::kGetOwner, kEntry, 1},
    {SYS_fstat, Ids::kGetOwner, kFd, 1},
    {SYS_newfstatat, Ids::kGetOwner, FollowedAt(3), 2},
    {SYS_statx, Ids::kGetOwner, FollowedAt(2), 4},
    {SYS_chown, Ids::kSetOwner, kFollowed, 1},
    {SYS_lchown, Ids::kSetOwner, kEntry, 1},
    {SYS_fchown, Ids::kSetOwner, kFd, 1},
    {SYS_fchownat, Ids::kSetOwner, FollowedAt(4), 2},
    {SYS_getxattr, Ids::kGetAcl, kFollowed, 2},
    {SYS_lgetxattr, Ids::kGetAcl, kEntry, 2},
    {SYS_fgetxattr, Ids::kGetAcl, kFd, 2},
    {SYS_setxattr, Ids::kSetAcl, kFollowed, 2},
    {SYS_lsetxattr, Ids::kSetAcl, kEntry, 2},
    {SYS_fsetxattr, Ids::kSetAcl, kFd, 2},
    {SYS_getgroups, Ids::kGetGroups, {}, 1},
};

using Program = std::vector<sock_filter>;

sock_filter Statement(std::uint16_t code, std::size_t k = 0) {
  return {code, 0, 0, static_cast<std::uint32_t>(k)};
}
sock_filter Load(std::size_t offset) {
  return Statement(BPF_LD | BPF_W | BPF_ABS, offset);
}
sock_filter Jump(int comparison, std::uint32_t k, std::size_t if_true,
                 std::size_t if_false) {
  return {static_cast<std::uint16_t>(BPF_JMP | comparison),
          static_cast<std::uint8_t>(if_true),
          static_cast<std::uint8_t>(if_false), k};
}

// Returns nullopt if `test` does not depend on `watched`, and 0 if it cannot
// hold.
std::optional<std::uint16_t> FdsOf(const ArgumentTest& test,
                                   WatchedFds watched) {
  switch (test.kind) {
    case Test::kWrittenFd:
      return watched.writes;
    case Test::kRewoundFd:
      return watched.rewinds;
    case Test::kEitherFd:
      return watched.writes | watched.rewinds;
    case Test::kReceives:
      return watched.receives ? UINT16_MAX : 0;
    default:
      return std::nullopt;
  }
}

// Makes `code` conditional on `test`.
void Guard(const ArgumentTest& test, WatchedFds watched, Program& code) {
  constexpr std::size_t kUpperHalf = 4;
  const std::size_t at =
      offsetof(seccomp_data, args) + test.arg * sizeof(std::uint64_t);
  const sock_filter load = Load(at);
  switch (test.kind) {
    case Test::kNone:
      break;
    case Test::kEquals:
      code.insert(code.begin(), {load, Statement(BPF_ALU | BPF_AND, test.mask),
                                 Jump(BPF_JEQ, test.value, 0, code.size())});
      break;
    case Test::kDiffers:
      code.insert(code.begin(),
                  {load, Jump(BPF_JEQ, test.value, code.size(), 0)});
      break;
    case Test::kAnyBit:
      code.insert(code.begin(),
                  {load, Jump(BPF_JSET, test.value, 0, code.size())});
      break;
    case Test::kNegative:
      code.insert(code.begin(), {Load(at + kUpperHalf),
                                 Jump(BPF_JSET, 1U << 31, 0, code.size())});
      break;
    case Test::kReceives:
      code.insert(
          code.begin(),
          {Load(offsetof(seccomp_data, instruction_pointer) + kUpperHalf),
           Jump(BPF_JEQ, kParasiteAddress >> 32, code.size(), 0)});
      break;
    case Test::kWrittenFd:
    case Test::kRewoundFd:
    case Test::kEitherFd:
      code.insert(
          code.begin(),
          {load, Jump(BPF_JGT, WatchedFds::kLastBit, 0, 1),
           Statement(BPF_LD | BPF_IMM, WatchedFds::kLastBit),
           Statement(BPF_MISC | BPF_TAX),
           Statement(BPF_LD | BPF_IMM, FdsOf(test, watched).value_or(0)),
           Statement(BPF_ALU | BPF_RSH | BPF_X),
           Jump(BPF_JSET, 1, 0, code.size())});
      break;
  }
}

// `calls` have equal tests.
void AddCalls(std::span<const TrappedCall> calls, std::uint32_t action,
              WatchedFds watched, Program& program) {
  Program body = {Statement(BPF_RET, action | watched.writes)};
  for (const ArgumentTest& test : calls.front().tests) {
    if (FdsOf(test, watched) == 0) {
      return;  // so the kernel need not run the filter for these calls
    }
    Guard(test, watched, body);
  }
  program.push_back(Load(offsetof(seccomp_data, nr)));
  std::size_t left = calls.size();
  for (const TrappedCall& call : calls) {
    --left;
    program.push_back(
        Jump(BPF_JEQ, call.nr, left, left == 0 ? body.size() : 0));
  }
  program.insert(program.end(), body.begin(), body.end());
}

Program Build(std::span<const TrappedCall> rest, std::uint32_t action,
              WatchedFds watched) {
  const sock_filter allow = Statement(BPF_RET, SECCOMP_RET_ALLOW);
  Program program = {Load(offsetof(seccomp_data, arch)),
                     Jump(BPF_JEQ, AUDIT_ARCH_X86_64, 1, 0), allow};
  while (!rest.empty()) {
    std::size_t count = 1;
    while (count < rest.size() && rest[count].tests == rest[0].tests) {
      ++count;
    }
    AddCalls(rest.first(count), action, watched, program);
    rest = rest.subspan(count);
  }
  program.push_back(allow);
  return program;
}

}  // namespace
}  // namespace trapped

const TrappedCall* FindTrappedCall(std::uint64_t nr, const CallArgs& args) {
  const auto holds = [&args](const ArgumentTest& test) {
    const std::uint64_t value = args.at(test.arg) & test.mask;
    return (test.kind != ArgumentTest::Kind::kEquals || value == test.value) &&
           (test.kind != ArgumentTest::Kind::kDiffers || value != test.value) &&
           (test.kind != ArgumentTest::Kind::kNegative ||
            static_cast<std::int64_t>(args.at(test.arg)) < 0) &&
           (test.kind != ArgumentTest::Kind::kAnyBit ||
            (value & test.value) != 0);
  };
  for (const TrappedCall& call : trapped::kCalls) {
    if (call.nr == nr && std::ranges::all_of(call.tests, holds)) {
      return &call;
    }
  }
  return nullptr;
}

std::optional<FileName> ReadFileName(HostPid thread, const NameArguments& where,
                                     const CallArgs& args) {
  const auto arg = [&args](int index) {
    return index < 0 ? 0 : args.at(static_cast<std::size_t>(index));
  };
  FileName name;
  name.fd = where.fd < 0 ? AT_FDCWD : static_cast<int>(arg(where.fd));
  name.follows = where.follows
                     ? (arg(where.at_flags) & AT_SYMLINK_NOFOLLOW) == 0
                     : (arg(where.at_flags) & AT_SYMLINK_FOLLOW) != 0;
  if (arg(where.path) != 0) {
    auto path = ReadPath(thread, RemoteAddr{arg(where.path)});
    if (!path ||
        (path->empty() && (arg(where.at_flags) & AT_EMPTY_PATH) == 0)) {
      return std::nullopt;
    }
    name.path = *std::move(path);
  }
  return name;
}

const IdNamingCall* FindIdNamingCall(std::uint64_t nr) {
  const auto* call =
      std::ranges::find(trapped::kIdNamingCalls, nr, &IdNamingCall::nr);
  return call == std::end(trapped::kIdNamingCalls) ? nullptr : call;
}

std::vector<sock_filter> BuildIdFilter(std::uint32_t action,
                                       std::uint64_t heap) {
  std::vector<TrappedCall> calls;
  for (const IdNamingCall& call : trapped::kIdNamingCalls) {
    calls.push_back({call.nr});
  }
  // CRIU's parasite calls getgroups(2) while ssi is not the tracer, and would
  // get ENOSYS. Its buffer is far from the heap.
  constexpr std::size_t kSizeAt = offsetof(seccomp_data, args);
  constexpr std::size_t kUpperHalfOfBufferAt = kSizeAt + 12;
  auto program = trapped::Build(calls, action, {});
  program.insert(
      program.begin(),
      {trapped::Load(offsetof(seccomp_data, nr)),
       trapped::Jump(BPF_JEQ, SYS_getgroups, 0, 5), trapped::Load(kSizeAt),
       trapped::Jump(BPF_JEQ, 0, 2, 0), trapped::Load(kUpperHalfOfBufferAt),
       trapped::Jump(BPF_JEQ, static_cast<std::uint32_t>(heap >> 32), 1, 0),
       trapped::Statement(BPF_RET, SECCOMP_RET_ALLOW)});
  return program;
}

std::vector<sock_filter> BuildTrapFilter(std::uint32_t action,
                                         WatchedFds watched) {
  return trapped::Build(trapped::kCalls, action, watched);
}

}  // namespace ssi
