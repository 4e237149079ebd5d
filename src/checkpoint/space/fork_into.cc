#include "checkpoint/space/fork_into.h"

#include <fcntl.h>
#include <linux/capability.h>
#include <linux/sched.h>
#include <sched.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <optional>
#include <random>

#include "base/clock.h"
#include "base/files.h"
#include "base/unique_fd.h"
#include "checkpoint/space/setup_report.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/status_text.h"
#include "process/procfs/threads.h"

namespace ssi::checkpoint {

namespace {

namespace fs = std::filesystem;

// ---- reports from the new process -------------------------------------------

enum class Entry : int {
  kMade,   // the process exists; `pid` is set
  kReady,  // about to call `main`
  kOpenNamespaces,
  kEnter,
  kDirectory,
  kMake,
  kChoosePid,
  kCapabilities,
};
constexpr std::array kEntryNames = {"create a process",  "begin",
                                    "open namespaces",   "enter namespaces",
                                    "working directory", "create a process",
                                    "set the pid",       "capabilities"};

// ---- entering the namespaces ------------------------------------------------

struct Namespace {
  const char* name;
  int flag;
};
// In this order: each depends on the previous one, and the last switches /proc.
constexpr std::array kNamespaceOrder = {
    Namespace{"user", CLONE_NEWUSER}, Namespace{"pid", CLONE_NEWPID},
    Namespace{"time", CLONE_NEWTIME}, Namespace{"mnt", CLONE_NEWNS}};

// Opens the namespaces of `init` that this process is not in yet: re-entering
// one is an error.
Result<std::vector<std::pair<UniqueFd, int>>> OpenNamespaces(HostPid init) {
  std::vector<std::pair<UniqueFd, int>> namespace_fds;
  for (const auto& space : kNamespaceOrder) {
    SSI_ASSIGN(
        UniqueFd namespace_fd,
        Open(ProcPath(init, fmt::format("ns/{}", space.name)), O_RDONLY));
    struct stat its {};
    struct stat ours {};
    if (::fstat(namespace_fd.get(), &its) != 0 ||
        ::stat(fmt::format("/proc/self/ns/{}", space.name).c_str(), &ours) !=
            0) {
      return FailErrno(errno, "/proc/self/ns/{}", space.name);
    }
    if (its.st_ino != ours.st_ino || its.st_dev != ours.st_dev) {
      namespace_fds.emplace_back(std::move(namespace_fd), space.flag);
    }
  }
  return namespace_fds;
}

// kReady, if there is no error.
Report<Entry> Enter(HostPid init) {
  auto namespace_fds = OpenNamespaces(init);
  if (!namespace_fds) {
    return {Entry::kOpenNamespaces, namespace_fds.error().sys_errno};
  }
  std::error_code unknown;
  const fs::path directory = fs::current_path(unknown);
  bool moved = false;
  for (const auto& [namespace_fd, flag] : *namespace_fds) {
    if (::setns(namespace_fd.get(), flag) != 0) {
      return {Entry::kEnter, errno};
    }
    moved = moved || flag == CLONE_NEWNS;
  }
  // Entering a mount namespace resets the working directory to its root.
  if (moved && !unknown && ::chdir(directory.c_str()) != 0) {
    return {Entry::kDirectory, errno};
  }
  return {Entry::kReady};
}

// ---- pids -------------------------------------------------------------------

// Returns all tids in /proc.
std::vector<pid_t> PidsInUse() {
  std::vector<pid_t> numbers;
  for (const HostPid pid : AllProcesses()) {
    for (const HostPid tid : ThreadsOf(pid).value_or(std::vector<HostPid>())) {
      numbers.push_back(Raw(tid));
    }
  }
  return numbers;
}

pid_t PidLimit() {
  const auto text = ReadFile("/proc/sys/kernel/pid_max").value_or("");
  constexpr pid_t kUsualLimit = 32768;
  return ParseNumber<pid_t>(text.substr(0, text.find('\n')))
      .value_or(kUsualLimit);
}

// Overrides the namespace's ns_last_pid and restores it on destruction.
class ScopedLastPid {
 public:
  // Makes new pids follow that of this process.
  Status Begin() {
    SSI_ASSIGN(before_, ReadFile(kLastPidPath));
    return WriteProcFile(kLastPidPath, std::to_string(::getpid()));
  }
  ~ScopedLastPid() {
    if (!before_.empty()) {
      (void)WriteProcFile(kLastPidPath, before_);
    }
  }
  ScopedLastPid() = default;
  ScopedLastPid(const ScopedLastPid&) = delete;
  ScopedLastPid& operator=(const ScopedLastPid&) = delete;
  ScopedLastPid(ScopedLastPid&&) = delete;
  ScopedLastPid& operator=(ScopedLastPid&&) = delete;

 private:
  std::string before_;
};

// For a kernel without clone3(2). A `pid` can be chosen only from within its
// namespace, and a process that forks at that moment may take it.
pid_t ForkWithOldClone(const clone_args& args, pid_t pid) {
  const std::string before = pid > 0 ? ReadFile(kLastPidPath).value_or("") : "";
  if (pid > 0 && !ContinuePidsAfter(pid - 1)) {
    return -1;
  }
  const auto child = static_cast<pid_t>(::syscall(
      SYS_clone, args.flags | args.exit_signal, 0, nullptr, args.child_tid, 0));
  if (child == 0 && pid > 0) {
    (void)WriteProcFile(kLastPidPath, before);
  }
  return child;
}

// ---- capabilities -----------------------------------------------------------

// With the excluded capabilities CRIU overestimates its rights in an
// unprivileged user namespace: it tries to become uid 0, raise limits and
// change the host's network.
bool IsForCriu(int capability) {
  switch (capability) {
    case CAP_SETUID:
    case CAP_SETGID:
      return ::geteuid() == 0;
    case CAP_SYS_RESOURCE:
    case CAP_NET_ADMIN:
      return false;
    default:
      return true;
  }
}

// Across execve, a non-root user keeps only the ambient capabilities; root gets
// the whole bounding set.
int PassCapabilitiesToExec() {
  __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
  std::array<__user_cap_data_struct, 2> data{};
  if (::syscall(SYS_capget, &header, data.data()) != 0) {
    return errno;
  }
  data[0].inheritable = data[0].permitted;
  data[1].inheritable = data[1].permitted;
  if (::syscall(SYS_capset, &header, data.data()) != 0) {
    return errno;
  }
  for (int capability = 0; ::prctl(PR_CAPBSET_READ, capability, 0, 0, 0) >= 0;
       ++capability) {
    int changed =
        IsForCriu(capability)
            ? ::prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, capability, 0, 0)
            : ::prctl(PR_CAPBSET_DROP, capability, 0, 0, 0);
    // EPERM: the capability is not in the caller's bounding set.
    if (changed != 0 && errno != EPERM) {
      return errno;
    }
  }
  return 0;
}

// ---- the two processes ------------------------------------------------------

// With kApart, `main` runs in a child, and this process restores ns_last_pid
// after the child exits.
[[noreturn]] void RunInside(Numbers numbers, const std::function<int()>& main,
                            UniqueFd pipe) {
  std::optional<ScopedLastPid> others;
  if (numbers == Numbers::kApart) {
    others.emplace();
    if (auto begun = others->Begin(); !begun) {
      GiveUp(pipe, Entry::kChoosePid, begun.error().sys_errno);
    }
    if (int err = PassCapabilitiesToExec(); err != 0) {
      GiveUp(pipe, Entry::kCapabilities, err);
    }
  }
  (void)Tell(pipe, Report<Entry>{Entry::kReady});
  pipe.Reset();
  if (!others) {
    ::_exit(main());
  }
  pid_t child = ::fork();
  if (child == 0) {
    // A batch system may send these to every process, just when a save matters.
    sigset_t notices;
    sigemptyset(&notices);
    sigaddset(&notices, SIGTERM);
    sigaddset(&notices, SIGTSTP);
    ::sigprocmask(SIG_SETMASK, &notices, nullptr);
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    ::_exit(main());
  }
  // Close the inherited fds, so that their peers notice when the caller exits.
  ::close_range(0, ~0U, 0);
  int status = child < 0 ? -1 : Reap(child);
  others.reset();
  // Reports a signal as shells do.
  ::_exit(WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status));
}

// setns(2) on a pid namespace affects only children. So this intermediate
// process enters, creates a child for the caller, and exits.
[[noreturn]] void RunIntermediate(HostPid init, Numbers numbers,
                                  const std::function<int()>& main,
                                  const std::vector<pid_t>& taken,
                                  UniqueFd pipe) {
  if (auto entered = Enter(init); entered.step != Entry::kReady) {
    GiveUp(pipe, entered.step, entered.err);
  }
  pid_t child =
      ForkWith(CLONE_PARENT, numbers == Numbers::kApart ? ChoosePid(taken) : 0);
  if (child == 0) {
    RunInside(numbers, main, std::move(pipe));
  }
  (void)Tell(pipe, child < 0 ? Report<Entry>{Entry::kMake, errno}
                             : Report<Entry>{Entry::kMade, 0, child});
  ::_exit(0);
}

}  // namespace

// libc caches its tid at the clear_child_tid address, so the kernel is told to
// update it.
pid_t ForkWith(std::uint64_t flags, pid_t pid) {
  std::uint64_t library_tid = 0;
  if (::prctl(PR_GET_TID_ADDRESS, &library_tid) != 0) {
    return -1;
  }
  clone_args args{};
  args.flags = flags | CLONE_CHILD_SETTID | CLONE_CHILD_CLEARTID;
  args.exit_signal = (flags & CLONE_PARENT) != 0 ? 0 : SIGCHLD;
  args.child_tid = library_tid;
  args.set_tid = pid > 0 ? reinterpret_cast<std::uint64_t>(&pid) : 0;
  args.set_tid_size = pid > 0 ? 1 : 0;
  const auto child =
      static_cast<pid_t>(::syscall(SYS_clone3, &args, sizeof args));
  return child < 0 && errno == ENOSYS ? ForkWithOldClone(args, pid) : child;
}

pid_t ChoosePid(const std::vector<pid_t>& taken) {
  std::vector<pid_t> all = PidsInUse();
  all.insert(all.end(), taken.begin(), taken.end());
  return PidInLargestGap(std::move(all), PidLimit());
}

pid_t RandomFirstPid() {
  std::minstd_rand random(RandomId());
  const pid_t limit = PidLimit();
  return std::uniform_int_distribution(limit / 16, limit - limit / 16)(random);
}

Status ContinuePidsAfter(pid_t last) {
  return WriteProcFile(kLastPidPath, std::to_string(last));
}

pid_t PidInLargestGap(std::vector<pid_t> taken, pid_t limit) {
  constexpr pid_t kFirst = 300;  // the first pid after wraparound
  std::erase_if(taken,
                [limit](pid_t pid) { return pid < kFirst || pid > limit; });
  taken.push_back(kFirst);
  taken.push_back(limit);
  std::sort(taken.begin(), taken.end());
  pid_t begin = kFirst;
  pid_t room = 0;
  for (std::size_t i = 1; i < taken.size(); ++i) {
    if (taken[i] - taken[i - 1] > room) {
      begin = taken[i - 1];
      room = taken[i] - begin;
    }
  }
  return begin + room / 2;
}

Result<HostPid> ForkInto(HostPid init, Numbers numbers,
                         const std::function<int()>& main,
                         const std::vector<pid_t>& taken) {
  SSI_ASSIGN(Pipe pipe, MakePipe());
  pid_t between = ::fork();
  if (between < 0) {
    return FailErrno(errno, "fork");
  }
  if (between == 0) {
    pipe.out.Reset();
    RunIntermediate(init, numbers, main, taken, std::move(pipe.in));
  }
  pipe.in.Reset();
  pid_t made = -1;
  std::optional<Report<Entry>> failed;
  bool ready = false;
  // The two processes report in any order.
  for (Report<Entry> report; ReadAll(pipe.out.get(), &report, sizeof report);) {
    if (report.step == Entry::kMade) {
      made = report.pid;
    } else if (report.step == Entry::kReady) {
      ready = true;
    } else {
      failed = report;
    }
  }
  Reap(between);
  if (made > 0 && ready) {
    return HostPid{made};
  }
  if (made > 0) {
    Reap(made);
  }
  if (!failed) {
    return Fail(ErrorCode::kGone, "the job's pid namespace has ended");
  }
  return FailErrno(failed->err, "the job's namespaces: {}",
                   kEntryNames.at(static_cast<std::size_t>(failed->step)));
}

Result<HomePid> NamespacePidOf(HostPid pid) {
  SSI_ASSIGN(const std::string status, ReadProc(pid, "status"));
  // One pid per namespace, the innermost last.
  const auto pids = StatusField(status, "NSpid");
  const auto number = ParseNumber<pid_t>(pids.substr(pids.rfind('\t') + 1));
  if (!number) {
    return Fail(ErrorCode::kUnsupported, "NSpid of process {}", Raw(pid));
  }
  return HomePid{*number};
}

}  // namespace ssi::checkpoint
