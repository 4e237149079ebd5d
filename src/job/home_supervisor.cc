#include "job/home_supervisor.h"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstring>
#include <functional>

#include <spdlog/spdlog.h>

#include "base/cpus.h"
#include "base/exit_status.h"
#include "base/paths.h"
#include "base/version.h"
#include "checkpoint/sockets/tcp_delivery.h"
#include "job/startup/exec_error.h"
#include "migration/limits.h"
#include "process/tracing/shared_tracer.h"
#include "process/tracing/tracee.h"
#include "supervisor/tracer/call_tracer.h"

namespace ssi {

namespace {

Nanos GraceOf(const wire::Registered& registered) {
  return registered.grace_seconds() > 0
             ? migration::BoundedGrace(
                   std::chrono::seconds(registered.grace_seconds()))
             : migration::kGracePeriod;
}

}  // namespace

HomeSupervisor::HomeSupervisor(Loop& loop, JobOptions options, UniqueFd front)
    : job_(loop, std::move(options)),
      front_stops_(loop, StopHooks()),
      left_timer_(loop),
      members_(job_, [this](pid_t pid) { return HooksOf(pid); }),
      children_(loop, members_, ChildHooks()),
      space_(job_, members_),
      requests_(job_, members_, space_),
      placer_(job_, members_, [this] {
        return ending_ || space_.IsHeld() ||
               (idle_exit_ && idle_exit_->state() != IdleExit::State::kServing);
      }) {
  job_.front = std::make_unique<FrontLink>(
      loop, std::move(front),
      FrontLink::Hooks{std::bind_front(&HomeSupervisor::OnFrontMessage, this),
                       [this] {
                         OnFrontGone();
                       }});
}

// ---- starting ---------------------------------------------------------------

wire::RegisterJob HomeSupervisor::Registration() const {
  wire::RegisterJob job;
  job.set_release(SSI_VERSION);
  job.set_job(job_.id);
  job.set_supervisor(job_.pids.ToNode(::getpid()));
  job.set_front(job_.options.UserVisiblePid());
  job.set_adopted(job_.options.adopted.has_value());
  job.mutable_near()->Add(job_.options.near.begin(), job_.options.near.end());
  job.set_memory(job_.options.memory);
  job.set_bound(job_.options.bound);
  job.set_whole(job_.options.moves_whole);
  return job;
}

Status HomeSupervisor::ConnectDaemon() {
  JobLink::Hooks hooks;
  hooks.on_request = [this](const wire::Request& request) {
    if (!idle_exit_ || AcceptWhileAdopted(request)) {
      if (request.processes().home_is_full()) {
        placer_.OnHomeFull();
      } else if (request.move().asker() == wire::MoveRequest::ITS_NODE) {
        placer_.OnRecall();
      }
      requests_.OnRequest(request);
    }
  };
  hooks.on_closed = [this] {
    spdlog::info("this node's ssid is gone; the job continues");
  };
  hooks.describe = [this] {
    return Registration();
  };
  hooks.on_registered = [this](const wire::Registered& registered) {
    OnDaemon(registered);
  };
  wire::RegisterJob job = Registration();
  job.set_on(job_.options.on);
  job.set_best(job_.options.best);
  auto link = job_.options.begun
                  ? JobLink::Continue(job_.loop, *job_.options.begun,
                                      registered_, hooks)
                  : JobLink::Connect(job_.loop, job, registered_, hooks);
  if (link) {
    job_.link = *std::move(link);
    job_.link->ReportArrival(job_.options.front, job_.options.command[0],
                             job_.options.history, registered_.node());
    return {};
  }
  if (link.error().code == ErrorCode::kGone) {
    job_.link = JobLink::Await(job_.loop, std::move(hooks));
  }
  return std::unexpected(link.error());
}

std::unique_ptr<JobDirectories> HomeSupervisor::MakeDirectories() {
  if (!job_.options.share_files || job_.options.task) {
    return std::make_unique<JobDirectories>(job_.loop);
  }
  std::vector<std::string> declared = job_.options.shared;
  declared.insert(declared.end(), registered_.shared().begin(),
                  registered_.shared().end());
  std::vector<std::string> static_ones = job_.options.static_directories;
  static_ones.insert(static_ones.end(),
                     registered_.static_directories().begin(),
                     registered_.static_directories().end());
  return std::make_unique<JobDirectories>(job_.loop, declared, static_ones,
                                          registered_.mount_source());
}

void HomeSupervisor::OnDaemon(const wire::Registered& registered) const {
  spdlog::info(
      "ssid is running on this node again, and has registered the job");
  job_.context->grace = GraceOf(registered);
}

void HomeSupervisor::AskForRemoteJob(const wire::OpenSession& open,
                                     const OnRemoteJob& opened) const {
  if (!job_.link) {
    opened(Fail(ErrorCode::kGone, "this node's ssid is gone"));
    return;
  }
  wire::Request request;
  *request.mutable_open_session() = open;
  request.mutable_open_session()->set_job(job_.id);
  request.mutable_open_session()->set_pid(job_.pids.ToNode(open.pid()));
  job_.link->Ask(std::move(request), [opened](Result<wire::Response> response) {
    if (!response) {
      opened(std::unexpected(response.error()));
    } else if (!response->error().empty()) {
      opened(Fail(response->refusal() == wire::REFUSAL_ANOTHER
                      ? ErrorCode::kRetry
                      : ErrorCode::kDenied,
                  "{}", response->error()));
    } else {
      opened(response->session());
    }
  });
}

int HomeSupervisor::FailStart(const std::string& reason, int status) const {
  job_.front->SendLog(fmt::format("ssirun: {}\n", reason));
  job_.front->Tell(FrontMessage::Kind::kFailed, status);
  return status;
}

std::optional<int> HomeSupervisor::Start(Launch launch) {
  // A task, or a job with --explain, stays here, so it need not register.
  auto connected =
      job_.options.explain || job_.options.task ? Status() : ConnectDaemon();
  if (!connected) {
    bool gone = connected.error().code == ErrorCode::kGone;
    if (!job_.options.on.empty() || !gone) {
      return FailStart(connected.error().message, kOwnFailure);
    }
    spdlog::warn("{}; {} runs at home", connected.error().message,
                 job_.options.command[0]);
  }
  // Pin CMD, but not this process. If all CPUs of the node's share are busy
  // with threads that sleep and wake, Linux 6.18 delays threads of other
  // sessions by 0.4 s (group scheduling; seen with OpenMP), which would delay
  // each migration.
  if (job_.front->Exists()) {
    PinTo(launch.pid(), std::vector<unsigned>(registered_.cpus().begin(),
                                              registered_.cpus().end()));
  }
  auto waiter = Waiter::Make(job_.loop);
  auto signals =
      SignalSource::Make(job_.loop, {SIGCHLD},
                         [this](const auto& signal) { OnChildSignal(signal); });
  if (!waiter || !signals || (!job_.front->Exists() && !ArmIdleExit())) {
    return FailStart("no descriptors left", kOwnFailure);
  }
  waiter_ = *std::move(waiter);
  signals_ = *std::move(signals);
  hashes_ = std::make_unique<HashCache>(RuntimeDir() + "/hashes");
  const Nanos grace = GraceOf(registered_);
  auto ask = [this](const wire::OpenSession& open, const auto& opened) {
    AskForRemoteJob(open, opened);
  };
  auto describe = [this](wire::Enter& enter) {
    members_.DescribeTo(enter);
  };
  auto changes =
      std::make_unique<ChangeMonitor>(job_.loop, [this](std::uint32_t version) {
        job_.context->remote_jobs->Invalidate(version);
      });
  job_.context = std::make_unique<HomeContext>(HomeContext{
      job_.loop, job_.clock, *waiter_, *hashes_, BaselineOfThisProcess(),
      registered_.node().empty() ? "home" : registered_.node(), grace,
      job_.options.home_clock,
      std::make_unique<RemoteJobLinks>(
          RemoteJobLink::Places{job_.loop, job_.clock, grace, ask,
                                changes->versions(),
                                changes->cache().versions()},
          describe),
      MakeDirectories(), HostPid{job_.options.front}, std::move(changes),
      job_.options.read_cache, job_.options.write_behind,
      job_.options.in_place});
  if (auto failed = Execute(launch)) {
    return failed;
  }
  ::prctl(PR_SET_TIMERSLACK, 1);
  job_.front->Tell(FrontMessage::Kind::kStarted, job_.pids.ToNode(job_.main));
  if (job_.options.InOwnNamespaces()) {
    if (auto begun = space_.Begin([this] { return placer_.Withdraw(); },
                                  [this] { OnChildSignal(); });
        !begun) {
      spdlog::warn("the job cannot be checkpointed or migrated as a whole: {}",
                   begun.error().message);
    }
    space_.PlaceWhole(registered_.best());
  }
  placer_.OnStarted(registered_.login_node());
  OnChildSignal();
  return std::nullopt;
}

std::optional<int> HomeSupervisor::Execute(Launch& launch) {
  job_.main = launch.pid();
  space_.BeginUndoLog();
  job_.context->recorder = space_.undo_log();
  auto on_state = [this](int signal) {
    OnCommandState(signal != 0 ? CLD_STOPPED : CLD_CONTINUED, signal);
  };
  // getppid() returns 0 for a parent outside this pid namespace.
  auto started =
      launch.Go(job_.options.InOwnNamespaces() || !job_.front->Exists()
                    ? 0
                    : job_.options.front,
                on_state);
  if (!started) {
    if (job_.front->Exists()) {
      KillDescendants();  // it may be stopped before its exec
    }
    return FailStart(started.error().message, kOwnFailure);
  }
  // The front end knows that a job which has migrated here is stopped.
  is_stopped_ |= IsHeldBySharedTracer(HostPid{job_.main}) &&
                 IsGroupStopped(HostPid{job_.main});
  int error = started->exec_error;
  if (error != 0) {
    return FailStart(WhyNotExecuted(job_.options.command[0], error),
                     StatusOfExecError(error));
  }
  if (started->filter_error != 0) {
    return FailStart(fmt::format("the kernel rejects the seccomp filter for "
                                 "--explain (see `ssictl check`): {}",
                                 std::strerror(started->filter_error)),
                     kOwnFailure);
  }
  if (job_.options.explain) {
    explainer_ = std::make_unique<Explainer>(
        *job_.options.explain,
        FileCallPrediction(job_.context->directories->Inspect(),
                           {.read_cache = job_.options.read_cache,
                            .write_behind = job_.options.write_behind}),
        [this, on_state](pid_t pid, int signal) {
          if (pid == job_.main) {
            on_state(signal);
          }
        });
    if (started->at_exec) {
      explainer_->Begin(HostPid{job_.main});
    }
    return std::nullopt;
  }
  if (started->at_exec && !job_.options.on.empty()) {
    members_.Steer(job_.main);
    members_.DeputyOf(job_.main).PlaceAtEntry(job_.options.on);
  } else if (started->at_exec) {
    members_.DeputyOf(job_.main).PlaceAtEntry(
        registered_.best().empty() ? job_.node() : registered_.best());
  }
  return std::nullopt;
}

// ---- children ---------------------------------------------------------------

Deputy::Hooks HomeSupervisor::HooksOf(pid_t pid) {
  Deputy::Hooks hooks;
  bool main = pid == job_.main && job_.front->Exists();
  hooks.stopped = [this, main](int signal) {
    if (main) {
      is_stopped_ = stop_reported_ = true;
      front_stops_.OnStopped(signal);
    }
  };
  hooks.continued = [this, main] {
    if (main) {
      is_stopped_ = stop_reported_ = false;
      front_stops_.OnContinued();
    }
  };
  hooks.lost = [this, pid](const std::string& reason) {
    if (!RestartFromCheckpoint(reason)) {
      space_.OnDamaged("the job has lost a process");
      OnLost(pid, reason);
      ::kill(pid, SIGKILL);
    }
  };
  hooks.spoiled = [this, pid](const std::string& reason) {
    space_.OnDamaged("data that the job wrote is lost");
    OnLost(pid, reason);
  };
  // A process that is no longer traced may have been stopped meanwhile.
  hooks.changed = [this] {
    children_.PollSoon();
  };
  return hooks;
}

JobChildren::Hooks HomeSupervisor::ChildHooks() {
  JobChildren::Hooks hooks;
  hooks.is_ending = [this] {
    return ending_;
  };
  hooks.reaped = [this](pid_t pid, int status) {
    if (pid == job_.main) {
      OnMainEnded(status);
    }
  };
  hooks.polled = [this] {
    if (!ending_) {
      PollCommandState();
      EndIfEmpty();
    }
  };
  return hooks;
}

void HomeSupervisor::OnChildSignal(const signalfd_siginfo& signal) {
  if (signal.ssi_code == SI_QUEUE &&
      signal.ssi_int == CallTracer::kDebuggerWaits) {
    CallTracer::YieldToDebugger();
  }
  if (!explainer_) {
    children_.OnSignal(signal);
  } else if (!ending_) {
    PollExplained();
    EndIfEmpty();
  }
}

// With --explain all processes are traced, so all their events arrive here.
void HomeSupervisor::PollExplained() {
  int status = 0;
  for (pid_t pid = 0; (pid = ::waitpid(-1, &status, __WALL | WNOHANG)) > 0;) {
    Stop stop = DecodeWaitStatus(status);
    explainer_->OnStop(HostPid{pid}, stop);
    if (stop.Dead() && pid == job_.main) {
      OnMainEnded(status);
    }
  }
}

// Only its tracer may wait for a traced CMD.
void HomeSupervisor::PollCommandState() {
  const Deputy* deputy = members_.Find(job_.main);
  if (!job_.front->Exists() || job_.main <= 0 || job_.main_status ||
      (deputy != nullptr && deputy->Traced()) || space_.IsHeld()) {
    return;
  }
  const HostPid main{job_.main};
  std::optional<int> change = checkpoint::TakeTcpSenderChange(main);
  if (IsHeldBySharedTracer(main)) {
    const int signal = SharedTracer::Current()->StopSignalOf(main);
    if ((signal != 0) != is_stopped_) {
      change = signal != 0 ? signal : SIGCONT;
    }
  }
  if (change) {
    OnCommandState(*change == SIGCONT ? CLD_CONTINUED : CLD_STOPPED, *change);
    stop_reported_ = *change != SIGCONT;
  }
  siginfo_t info{};
  while (!checkpoint::IsTcpSender(main) && !IsHeldBySharedTracer(main) &&
         ::waitid(P_PID, static_cast<id_t>(job_.main), &info,
                  WSTOPPED | WCONTINUED | WNOHANG) == 0 &&
         info.si_pid == job_.main) {
    OnCommandState(info.si_code, info.si_status);
    info = {};
  }
}

void HomeSupervisor::OnCommandState(int code, int status) {
  is_stopped_ = code == CLD_STOPPED;
  const bool is_told = std::exchange(stop_reported_, false);
  if (code == CLD_STOPPED && !is_told) {
    front_stops_.OnStopped(status);
  } else if (code == CLD_CONTINUED) {
    front_stops_.OnContinued();
  }
}

}  // namespace ssi
