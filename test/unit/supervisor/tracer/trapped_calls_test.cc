// The undo log's seccomp filter, against its own table and the call table.
#include "supervisor/tracer/trapped_calls.h"

#include <linux/audit.h>
#include <linux/fs.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>

#include <random>

#include <catch2/catch.hpp>

#include "process/tracing/parasite_address.h"
#include "supervisor/call_table.h"
#include "support/seed.h"
#include "unit/supervisor/bpf.h"

namespace ssi {
namespace {

seccomp_data DataOf(int nr, const CallArgs& args = {}) {
  seccomp_data data{nr, AUDIT_ARCH_X86_64, 0, {}};
  std::ranges::copy(args, data.args);
  return data;
}

bool Traps(int nr, const CallArgs& args,
           WatchedFds watched = WatchedFds::All()) {
  const auto action = supervisor::RunBpf(
      BuildTrapFilter(SECCOMP_RET_TRACE, watched), DataOf(nr, args));
  REQUIRE((action == SECCOMP_RET_ALLOW ||
           action == (SECCOMP_RET_TRACE | watched.writes)));
  return action != SECCOMP_RET_ALLOW;
}

TEST_CASE("the trap filter agrees with its table") {
  constexpr auto kValues = std::to_array<std::uint64_t>(
      {0, 1, 2, 3, F_SETLK, F_SETLKW, PTRACE_ATTACH, PR_SET_SECCOMP,
       F_OFD_SETLK, O_CREAT, F_DUPFD_CLOEXEC, F_SETFL, O_APPEND, PTRACE_SEIZE,
       FICLONE, CLONE_UNTRACED, kOwnFilterMark, 1ULL << 32, UINT64_MAX});
  const auto filter =
      BuildTrapFilter(SECCOMP_RET_TRACE, WatchedFds::Everything());
  std::mt19937_64 random(test::TestSeed());
  for (int i = 0; i < 500'000; ++i) {
    const int nr = i % 500;
    CallArgs args{};
    std::ranges::generate(
        args, [&] { return kValues.at(random() % kValues.size()); });
    const bool listed =
        FindTrappedCall(static_cast<std::uint64_t>(nr), args) != nullptr;
    if (supervisor::RunBpf(filter, DataOf(nr, args)) !=
        (listed ? SECCOMP_RET_TRACE | UINT16_MAX : SECCOMP_RET_ALLOW)) {
      CAPTURE(nr, args, listed);
      FAIL();
    }
  }
}

TEST_CASE("writes are trapped only on watched fds") {
  for (const int watched : {0, 1, 14, 15, 900}) {
    for (const int fd : {0, 1, 2, 14, 15, 16, 33, 900}) {
      const bool expected = fd == watched || (fd >= 15 && watched >= 15);
      const auto arg = static_cast<std::uint64_t>(fd);
      CAPTURE(watched, fd);
      CHECK(Traps(SYS_write, {arg}, WatchedFds::Writes(watched)) == expected);
      CHECK(Traps(SYS_splice, {1, 0, arg}, WatchedFds::Writes(watched)) ==
            expected);
    }
  }
}

TEST_CASE("on an output, only the calls that can go back are trapped") {
  const WatchedFds output = WatchedFds::Rewinds(1);
  CHECK(!Traps(SYS_write, {1}, output));
  CHECK(!Traps(SYS_lseek, {1, 0, SEEK_CUR}, output));
  CHECK(!Traps(SYS_lseek, {3, 0, SEEK_SET}, output));
  CHECK(!Traps(SYS_fcntl, {1, F_SETFL, O_APPEND}, output));
  CHECK(Traps(SYS_lseek, {1, 0, SEEK_SET}, output));
  CHECK(Traps(SYS_lseek, {1, -(1ULL << 32), SEEK_CUR}, output));
  CHECK(Traps(SYS_fcntl, {1, F_SETFL, 0}, output));
  CHECK(Traps(SYS_pwrite64, {1}, output));
  CHECK(Traps(SYS_ftruncate, {1}, output));
  CHECK(Traps(SYS_dup2, {1, 2}, output));
}

TEST_CASE("recvmsg is trapped on demand, but not in CRIU's parasite") {
  CHECK(!Traps(SYS_recvmsg, {3}, {}));
  CHECK(Traps(SYS_recvmsg, {3}, {.receives = true}));
  seccomp_data parasite = DataOf(SYS_recvmsg, {3});
  parasite.instruction_pointer = kParasiteAddress + 4711;
  CHECK(supervisor::RunBpf(
            BuildTrapFilter(SECCOMP_RET_TRACE, WatchedFds::Everything()),
            parasite) == SECCOMP_RET_ALLOW);
}

TEST_CASE("reading, polling and the calls of CRIU's parasite are not trapped") {
  CHECK(Traps(SYS_openat, {3, 0, O_RDONLY | O_CREAT}));
  CHECK(!Traps(SYS_openat, {3, 0, O_RDONLY | O_CLOEXEC}));
  CHECK(Traps(SYS_epoll_wait, {3, 0, 1, 16}));
  CHECK(!Traps(SYS_epoll_wait, {3, 0, 1, 0}));
  CHECK(Traps(SYS_epoll_wait, {3, 0, 1, UINT64_MAX}));
  CHECK(Traps(SYS_mmap, {0, 1, PROT_WRITE, MAP_SHARED, 3}));
  CHECK(!Traps(SYS_mmap, {0, 1, PROT_WRITE | PROT_EXEC, MAP_SHARED, 3}));
  CHECK(!Traps(SYS_mmap, {0, 1, PROT_WRITE, MAP_PRIVATE, 3}));
  CHECK(!Traps(SYS_close, {3}));
  CHECK(!Traps(SYS_sendmsg, {3}));
}

constexpr std::string_view kHarmless =
    // These only read, or change the caller.
    " read pread64 readv preadv preadv2 readahead fadvise64 cachestat "
    "stat lstat fstat newfstatat statx statfs fstatfs access faccessat "
    "faccessat2 readlink readlinkat getdents getdents64 getxattr lgetxattr "
    "fgetxattr getxattrat listxattr llistxattr flistxattr listxattrat "
    "file_getattr name_to_handle_at chdir fchdir chroot execve execveat close "
    "fsync fdatasync syncfs sync_file_range "
    // These write to no regular file.
    "tee vmsplice epoll_ctl timerfd_settime timerfd_gettime "
    "inotify_add_watch inotify_rm_watch fanotify_mark mq_open mq_unlink "
    "mq_timedsend mq_timedreceive mq_notify mq_getsetattr pidfd_send_signal "
    "process_madvise process_mrelease accept accept4 listen shutdown "
    "sendto sendmsg sendmmsg recvfrom getsockname getpeername "
    "setsockopt getsockopt "
    // These need privileges that a job in a user namespace lacks.
    "acct quotactl quotactl_fd open_by_handle_at "
    // Inode flags (chattr) are not rolled back.
    "file_setattr ";

TEST_CASE("each call that takes a path or an fd is trapped or harmless") {
  using enum supervisor::ArgKind;
  const auto filter =
      BuildTrapFilter(SECCOMP_RET_TRACE, WatchedFds::Everything());
  for (const supervisor::CallRow& row : supervisor::AllCalls()) {
    if (std::ranges::any_of(row.args, [](const supervisor::Arg& arg) {
          return arg.kind == kPath || arg.kind == kFd || arg.kind == kDirFd;
        })) {
      const std::string word = " " + std::string(row.name) + " ";
      CAPTURE(word);
      CHECK(supervisor::IsConstantAllow(filter, DataOf(row.nr)) ==
            kHarmless.contains(word));
    }
  }
}

}  // namespace
}  // namespace ssi
