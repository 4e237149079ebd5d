#include "tasks/host/guard.h"

#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <ctime>
#include <new>
#include <optional>
#include <set>
#include <thread>
#include <utility>

#include <spdlog/spdlog.h>

#include "base/check.h"
#include "base/loop.h"
#include "base/unique_fd.h"
#include "base/worker_threads.h"
#include "job/front/front.h"
#include "process/procfs/processes.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/threads.h"
#include "proto/task_numbers.h"
#include "tasks/lease.h"

namespace ssi::tasks {

Status HostLease::Acquire(const std::string& directory, Nanos lease_time) {
  const Nanos now = SystemClock().Boot();
  SSI_TRY(CreateLease(directory));
  directory.copy(directory_.data(), directory_.size() - 1);
  lease_time_ = lease_time;
  renewed_at_ = now;
  ::kill(guard_, SIGCHLD);  // wakes it, to set its timer
  return {};
}

void HostLease::ExpectFreeze(Nanos time) {
  expects_freeze_until_ = SystemClock().Boot() + time;
  ::kill(guard_, SIGCHLD);
}

bool HostLease::IsExpired() const {
  return IsHeld() && Age() > SafePartOf(lease_time_);
}

void HostLease::AwaitValid() const {
  while (IsExpired()) {
    if (::getppid() != guard_) {
      KillDescendants();
      ::_exit(1);
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
}

// Threads: the main thread, and one for each renewal.
class HostGuard {
 public:
  HostGuard(HostLease& lease, int pipe) : lease_(lease) {
    lease_.guard_ = ::getpid();
    lease_.guard_pipe_ = pipe;
    sigevent expiry{};
    expiry.sigev_notify = SIGEV_SIGNAL;
    expiry.sigev_signo = SIGKILL;
    SSI_CHECK(::timer_create(CLOCK_BOOTTIME, &expiry, &watchdog_) == 0,
              "create the timer of the lease");
  }

  [[noreturn]] void Run(pid_t host) {
    std::optional<int> status;
    while (!status && renewal_ != Renewal::kRefused) {
      Enforce(host);
      RenewIfDue();
      status = AwaitExit(host);
    }
    if (status != 0) {
      spdlog::warn("killing direct tasks: {}",
                   status ? "their task host has died"
                          : "their batch has withdrawn the lease");
      KillDescendants();
    }
    if (lease_.IsHeld()) {
      EndLease(lease_.directory_.data());
    }
    ::_exit(0);
  }

 private:
  enum class Renewal : std::uint8_t { kIdle, kUnderWay, kRefused };

  static std::optional<int> AwaitExit(pid_t host) {
    constexpr timespec kTick = InTimespec(std::chrono::milliseconds(250));
    sigset_t child;
    sigemptyset(&child);
    sigaddset(&child, SIGCHLD);
    ::sigtimedwait(&child, nullptr, &kTick);
    int status = 0;
    return ::waitpid(host, &status, WNOHANG) == host ? std::optional(status)
                                                     : std::nullopt;
  }

  void RenewIfDue() {
    if (!lease_.IsHeld() || renewal_ != Renewal::kIdle ||
        lease_.Age() < lease_.lease_time_ / 6) {
      return;
    }
    renewal_ = Renewal::kUnderWay;
    WorkerThreads::Start([this] {
      const Nanos begun = SystemClock().Boot();
      const Status renewed = RenewLease(lease_.directory_.data(), number_);
      if (renewed) {
        ++number_;
        lease_.renewed_at_ = begun;
      }
      renewal_ = !renewed && renewed.error().code == ErrorCode::kGone
                     ? Renewal::kRefused
                     : Renewal::kIdle;
    });
  }

  // Zero disarms it.
  void SetWatchdog(Nanos deadline) {
    const itimerspec when{{}, InTimespec(deadline)};
    ::timer_settime(watchdog_, TIMER_ABSTIME, &when, nullptr);
  }

  // Stops the tasks rather than killing them: the file server may only be
  // restarting.
  void Enforce(pid_t host) {
    if (!lease_.IsHeld()) {
      return;
    }
    // In this order, since the node may be frozen in between.
    const bool expects_freeze =
        SystemClock().Boot() < lease_.expects_freeze_until_.load();
    const bool is_expired = lease_.IsExpired();
    lease_.holds_tasks_ = expects_freeze || is_expired;
    if (!lease_.holds_tasks_) {
      // Clock rates may differ by 2 %.
      SetWatchdog(lease_.renewed_at_.load() + lease_.lease_time_ / 102 * 100);
      for (const pid_t pid : std::exchange(stopped_, {})) {
        ::kill(pid, SIGCONT);
      }
      return;
    }
    for (const pid_t pid : WithDescendants(ChildrenOf(::getpid()))) {
      const auto stat = StatFields::Read(HostPid{pid});
      if (pid == host && !is_expired) {  // it must hear of the thaw
        if (stopped_.erase(pid) > 0) {
          ::kill(pid, SIGCONT);
        }
      } else if (stat && stat->state() != 'T') {
        stopped_.insert(pid);
        ::kill(pid, SIGSTOP);
      }
    }
    SetWatchdog(Nanos(0));
  }

  HostLease& lease_;
  timer_t watchdog_{};
  std::atomic<Renewal> renewal_ = Renewal::kIdle;
  std::uint64_t number_ = 0;  // belongs to the renewal under way
  std::set<pid_t> stopped_;
};

void RunGuarded(int daemon, const std::function<void(HostLease&)>& host) {
  ::prctl(PR_SET_NAME, proto::kTaskHostName);
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  ::setsid();
  (void)BlockSignals({SIGCHLD, SIGPIPE, SIGXFSZ, SIGINT, SIGTERM, SIGHUP,
                      SIGUSR1, SIGUSR2, SIGTSTP, kGuardKilledSignal});
  // Tasks must not inherit what ssid ignores.
  for (int signal = 1; signal <= SIGSYS; ++signal) {
    (void)::signal(signal, SIG_DFL);
  }
  void* shared = ::mmap(nullptr, sizeof(HostLease), PROT_READ | PROT_WRITE,
                        MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  SSI_CHECK(shared != MAP_FAILED, "map the lease");
  HostLease& lease = *new (shared) HostLease();
  auto pipe = MakePipe();
  SSI_CHECK(pipe.has_value(), "create the guard's pipe");
  HostGuard guard(lease, pipe->out.get());
  const pid_t pid = ::fork();
  if (pid < 0) {
    spdlog::warn("{}", SystemError(errno, "fork a task host").message);
    ::_exit(1);
  }
  if (pid == 0) {
    pipe->in.Reset();
    ::prctl(PR_SET_PDEATHSIG, kGuardKilledSignal);
    ::prctl(PR_SET_CHILD_SUBREAPER, 1);
    host(lease);
    ::_exit(0);
  }
  ::close(daemon);
  guard.Run(pid);
}

}  // namespace ssi::tasks
