#include "checkpoint/space/job_namespaces.h"

#include <fcntl.h>
#include <linux/sched.h>
#include <sched.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <sstream>
#include <utility>

#include "base/files.h"
#include "base/spawn.h"
#include "base/user_namespace.h"
#include "checkpoint/objects/system_v.h"
#include "checkpoint/space/nscd.h"
#include "checkpoint/space/setup_report.h"
#include "process/procfs/proc_files.h"

extern "C" {
// job_init_blob.S
extern const std::byte ssi_job_init[];      // NOLINT: assembler names
extern const std::byte ssi_job_init_end[];  // NOLINT
}

namespace ssi::checkpoint {

namespace {

// The steps whose outcome the helper process and the new init report.
enum class SetupStep : int {
  kNamespaces,  // the caller then writes the id maps
  kInit,        // init exists; `pid` is set
  kClocks,
  kMounts,
  kGraft,
  kProc,
  kExecute,
};
constexpr std::array kSetupStepNames = {"create namespaces",
                                        "create its first process",
                                        "set its clocks",
                                        "mount file systems",
                                        "see its former scratch directory",
                                        "mount its own /proc",
                                        "start its init"};

// ---- in the new processes ---------------------------------------------------

struct Plan {
  std::optional<ClockTimes> clocks;
  std::string terminal;
  std::optional<Graft> graft;
  bool hides_nscd = ShouldHideNscd();
  UniqueFd program;  // of init
  std::vector<std::string> environment;
  Pipe reports;
  Pipe mapped;  // a byte once the id maps are written, else EOF
};

// Mounts a private devpts. CRIU restores the job's terminals with their
// indexes, which may be taken outside, and their owner, which must be mapped in
// the namespace. If the mount fails, a job with terminals cannot be restarted.
void MountTerminals(const std::string& given) {
  if (!given.empty()) {
    // ttyname(3) searches /dev too.
    (void)::mount(given.c_str(), "/dev/console", nullptr, MS_BIND, nullptr);
  }
  if (::mount("devpts", "/dev/pts", "devpts", MS_NOSUID | MS_NOEXEC,
              "newinstance,ptmxmode=0666,mode=0600") == 0) {
    (void)::mount("/dev/pts/ptmx", "/dev/ptmx", nullptr, MS_BIND, nullptr);
  }
}

// On RHEL 8, ns_last_pid is not writable in a /proc that an ordinary user has
// mounted. The outer one is, and it acts on the writer's own pid namespace.
bool MountProc() {
  const auto outer = Open(kLastPidPath, O_PATH);
  if (::mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC,
              nullptr) != 0) {
    return false;
  }
  if (outer && !Open(kLastPidPath, O_WRONLY)) {
    (void)::mount(FdPath(HostPid{::getpid()}, outer->get()).c_str(),
                  kLastPidPath, nullptr, MS_BIND, nullptr);
  }
  return true;
}

[[noreturn]] void BecomeInit(const Plan& plan) {
  const UniqueFd& pipe = plan.reports.in;
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  ::setsid();
  if (!MountProc()) {
    GiveUp(pipe, SetupStep::kProc, errno);
  }
  MountTerminals(plan.terminal);
  if (plan.hides_nscd) {
    HideNscd();
  }
  if (!Tell(pipe, Report<SetupStep>{SetupStep::kProc})) {
    ::_exit(1);  // the caller died before PR_SET_PDEATHSIG
  }
  (void)::signal(SIGCHLD, SIG_IGN);
  // Keep no directory or file busy.
  (void)::chdir("/");
  ::close_range(0, ~0U, CLOSE_RANGE_CLOEXEC);
  const char* const arguments[] = {"ssi-space", nullptr};
  ::syscall(SYS_execveat, plan.program.get(), "", arguments,
            ArgumentsOf(plan.environment).data(), AT_EMPTY_PATH);
  GiveUp(pipe, SetupStep::kExecute, errno);
}

Status SetClocks(const ClockTimes& wanted) {
  constexpr const char* kOffsets = "/proc/self/timens_offsets";
  SSI_ASSIGN(std::string inherited, ReadFile(kOffsets));
  SSI_ASSIGN(std::string offsets,
             OffsetsFor(wanted, ClockTimes::Now(), inherited));
  return WriteProcFile(kOffsets, offsets);
}

// Creates the namespaces, and their init as a child of the caller. New time and
// pid namespaces apply only to the children of their creator.
[[noreturn]] void CreateNamespaces(const Plan& plan) {
  const UniqueFd& pipe = plan.reports.in;
  if (::unshare(CLONE_NEWUSER | CLONE_NEWNS | CLONE_NEWPID | CLONE_NEWTIME) !=
      0) {
    GiveUp(pipe, SetupStep::kNamespaces, errno);
  }
  (void)Tell(pipe, Report<SetupStep>{SetupStep::kNamespaces});
  char byte = 0;
  if (::read(plan.mapped.out.get(), &byte, 1) != 1) {
    ::_exit(1);
  }
  // Later mounts propagate into the namespace, but not out of it.
  if (::mount("none", "/", nullptr, MS_REC | MS_SLAVE, nullptr) != 0) {
    GiveUp(pipe, SetupStep::kMounts, errno);
  }
  if (auto grafted = plan.graft ? MountGraft(*plan.graft) : Status();
      !grafted) {
    GiveUp(pipe, SetupStep::kGraft, grafted.error().sys_errno);
  }
  if (plan.clocks) {
    if (auto set = SetClocks(*plan.clocks); !set) {
      GiveUp(pipe, SetupStep::kClocks, set.error().sys_errno);
    }
  }
  const pid_t init = ForkWith(CLONE_PARENT);
  if (init == 0) {
    BecomeInit(plan);
  }
  (void)Tell(pipe,
             Report<SetupStep>{SetupStep::kInit, init < 0 ? errno : 0, init});
  ::_exit(0);
}

// ---- in the caller ----------------------------------------------------------

// Returns an identity mapping for the ids in `map`, a uid_map or gid_map
// (user_namespaces(7)).
std::string IdentityMapOf(const std::string& map) {
  std::istringstream numbers(map);
  std::string lines;
  std::uint64_t inside = 0;
  std::uint64_t outside = 0;
  std::uint64_t count = 0;
  while (numbers >> inside >> outside >> count) {
    lines += fmt::format("{0} {0} {1}\n", inside, count);
  }
  return lines;
}

// Root maps all users and groups if it can, since it works with other users'
// files. An ordinary user can map only their own ids.
Status MapUsers(pid_t maker) {
  const std::string proc = ProcPath(HostPid{maker}, "");
  if (::geteuid() == 0) {
    SSI_ASSIGN(std::string users, ReadFile("/proc/self/uid_map"));
    SSI_ASSIGN(std::string groups, ReadFile("/proc/self/gid_map"));
    if (WriteProcFile(proc + "gid_map", IdentityMapOf(groups)) &&
        WriteProcFile(proc + "uid_map", IdentityMapOf(users))) {
      return {};
    }
  }
  return IdMaps(proc).Write() ? Status() : FailErrno(errno, "map the user");
}

// Handles reports until the pipe closes, which happens when init execs or dies.
Result<HostPid> AwaitInit(pid_t maker, Pipe reports, Pipe mapped) {
  reports.in.Reset();
  mapped.out.Reset();
  pid_t init = -1;
  Status status;
  for (Report<SetupStep> report;
       ReadAll(reports.out.get(), &report, sizeof report);) {
    if (report.err != 0) {
      status =
          FailErrno(report.err,
                    "this machine does not let the job {} (`ssictl check` "
                    "tells more)",
                    kSetupStepNames.at(static_cast<std::size_t>(report.step)));
    } else if (report.step == SetupStep::kInit) {
      init = report.pid;
    } else if (report.step == SetupStep::kNamespaces) {
      status = MapUsers(maker);
      char byte = 0;
      if (status) {
        status = WriteAll(mapped.in.get(), &byte, 1);
      }
      mapped.in.Reset();
    }
  }
  Reap(maker);
  if (status && init > 0) {
    return HostPid{init};
  }
  if (init > 0) {
    Reap(init);
  }
  SSI_TRY(status);
  return Fail(ErrorCode::kGone,
              "the process creating the job's namespaces was killed");
}

}  // namespace

Result<JobNamespaces> JobNamespaces::Make(std::optional<ClockTimes> clocks,
                                          const Terminal* terminal,
                                          const std::optional<Graft>& graft) {
  Plan plan;
  plan.graft = graft;
  plan.clocks = clocks;
  plan.environment = ListSystemVObjects();
  std::array<char, 64> name{};
  if (terminal != nullptr &&
      ::ttyname_r(terminal->slave().get(), name.data(), name.size()) == 0) {
    plan.terminal = name.data();
  }
  SSI_ASSIGN(plan.program, MakeExecutableMemFd(
                               "ssi-space", {ssi_job_init, ssi_job_init_end}));
  SSI_ASSIGN(plan.reports, MakePipe());
  SSI_ASSIGN(plan.mapped, MakePipe());
  pid_t maker = ::fork();
  if (maker < 0) {
    return FailErrno(errno, "fork");
  }
  if (maker == 0) {
    plan.reports.out.Reset();
    plan.mapped.in.Reset();
    CreateNamespaces(plan);
  }
  SSI_ASSIGN(HostPid init,
             AwaitInit(maker, std::move(plan.reports), std::move(plan.mapped)));
  SSI_ASSIGN(auto process, ProcessHandle::Open(Raw(init)));
  return JobNamespaces(init, std::move(process));
}

Result<HostPid> JobNamespaces::Fork(Numbers numbers,
                                    const std::function<int()>& main,
                                    const std::vector<pid_t>& taken) {
  SSI_ASSIGN(HostPid pid, ForkInto(init_, numbers, main, taken));
  SSI_ASSIGN(auto process, ProcessHandle::Open(Raw(pid)));
  children_.push_back(std::move(process));
  return pid;
}

// init finishes exiting only after all processes inside have been reaped.
void JobNamespaces::End() {
  if (!init_process_.valid()) {
    return;
  }
  ::kill(Raw(init_), SIGKILL);
  for (const auto& child : children_) {
    child.Reap();
  }
  children_.clear();
  std::exchange(init_process_, {}).Reap();
}

Result<HostPid> ForkAsInit(const std::function<int()>& main) {
  const bool hides_nscd = ShouldHideNscd();
  SSI_ASSIGN(Pipe mapped, MakePipe());
  const pid_t init =
      ForkWith(CLONE_NEWUSER | CLONE_NEWNS | CLONE_NEWPID | CLONE_NEWIPC);
  if (init < 0) {
    return FailErrno(errno,
                     "create user namespaces (`ssictl check` tells more)");
  }
  char byte = 0;
  if (init == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    mapped.in.Reset();
    if (!ReadAll(mapped.out.get(), &byte, 1)) {
      ::_exit(1);
    }
    if (hides_nscd) {
      HideNscd();
    }
    ::_exit(main());
  }
  Status status = MapUsers(init);
  if (status) {
    status = WriteAll(mapped.in.get(), &byte, 1);
  }
  if (!status) {
    mapped.in.Reset();
    Reap(init);
    return std::unexpected(status.error());
  }
  return HostPid{init};
}

Status SetUpAsInit(const std::optional<ClockTimes>& clocks) {
  ::setsid();
  if (!MountProc()) {
    return FailErrno(errno, "mount /proc");
  }
  MountTerminals("");
  if (!clocks) {
    return {};
  }
  if (::unshare(CLONE_NEWTIME) != 0) {
    return FailErrno(errno, "create a time namespace");
  }
  SSI_TRY(SetClocks(*clocks));
  SSI_ASSIGN(const UniqueFd time,
             Open("/proc/self/ns/time_for_children", O_RDONLY));
  return ::setns(time.get(), CLONE_NEWTIME) == 0
             ? Status()
             : FailErrno(errno, "enter a time namespace");
}

}  // namespace ssi::checkpoint
