#include "job/job.h"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>

#include <spdlog/spdlog.h>

#include "base/after.h"
#include "base/cpus.h"
#include "base/exit_status.h"
#include "base/paths.h"
#include "base/unix_socket.h"
#include "job/exec_error.h"
#include "job/processes.h"
#include "job/stats.h"
#include "migration/limits.h"
#include "process/cpu_time.h"
#include "process/threads.h"
#include "process/tracee.h"

namespace ssi {

namespace {

Nanos GraceOf(const wire::Registered& registered) {
  return registered.grace_seconds() > 0
             ? migration::BoundedGrace(
                   std::chrono::seconds(registered.grace_seconds()))
             : migration::kGracePeriod;
}

}  // namespace

Job::Job(Loop& loop, JobOptions options, UniqueFd front)
    : loop_(loop),
      options_(std::move(options)),
      pids_(options_.node_proc),
      id_(fmt::format("{:016x}",
                      options_.begun ? options_.begun->job : RandomId())),
      front_stops_(loop, StopHooks()),
      left_timer_(loop) {
  if (front.valid()) {
    front_ = std::make_unique<MessageSocket>(
        loop, std::move(front),
        [this](std::span<const std::byte> data,
               const std::vector<UniqueFd>& fds) { OnFrontMessage(data, fds); },
        [this] { OnFrontGone(); });
  }
}

Job::~Job() {
  retired_.clear();
  deputies_.clear();
}

// ---- starting ---------------------------------------------------------------

wire::RegisterJob Job::Registration() {
  wire::RegisterJob job;
  job.set_job(id_);
  job.set_supervisor(pids_.ToNode(::getpid()));
  job.set_front(options_.NamedBy());
  job.set_adopted(options_.adopted.has_value());
  job.mutable_near()->Add(options_.near.begin(), options_.near.end());
  job.set_memory(options_.memory);
  job.set_bound(options_.bound);
  job.set_whole(options_.moves_whole);
  return job;
}

Status Job::ConnectDaemon() {
  JobLink::Hooks hooks;
  hooks.on_request = [this](const wire::Request& request) {
    OnRequest(request);
  };
  hooks.on_closed = [this] {
    spdlog::info("this node's ssid is gone; the job goes on");
  };
  hooks.describe = [this] {
    return Registration();
  };
  hooks.on_registered = [this](const wire::Registered& registered) {
    OnDaemon(registered);
  };
  wire::RegisterJob job = Registration();
  job.set_on(options_.on);
  job.set_best(options_.best);
  auto link = options_.begun ? JobLink::Continue(loop_, *options_.begun,
                                                 registered_, hooks)
                             : JobLink::Connect(loop_, job, registered_, hooks);
  if (link) {
    link_ = *std::move(link);
    link_->TellArrival(options_.front, options_.command[0], options_.history,
                       registered_.node());
    return {};
  }
  if (link.error().code == ErrorCode::kGone) {
    link_ = JobLink::Await(loop_, std::move(hooks));
  }
  return std::unexpected(link.error());
}

// Of a job in its own space others can have the same files open unseen.
std::unique_ptr<JobFolders> Job::MakeFolders() {
  if (!options_.share_files || options_.InOwnSpace()) {
    return std::make_unique<JobFolders>(loop_);
  }
  std::vector<std::string> declared = options_.shared;
  declared.insert(declared.end(), registered_.shared().begin(),
                  registered_.shared().end());
  return std::make_unique<JobFolders>(loop_, declared);
}

void Job::OnDaemon(const wire::Registered& registered) {
  spdlog::info("an ssid runs on this node again, and knows the job");
  places_->grace = GraceOf(registered);
}

int Job::FailStart(const std::string& reason, int status) {
  SendLog(fmt::format("ssirun: {}\n", reason));
  TellFront(FrontMessage::Kind::kFailed, status);
  return status;
}

std::optional<int> Job::Start(Launch launch) {
  // Explained, it stays at home: nobody has to know of it.
  auto connected = options_.explain ? Status() : ConnectDaemon();
  if (!connected) {
    bool gone = connected.error().code == ErrorCode::kGone;
    if (!options_.on.empty() || !gone) {
      return FailStart(connected.error().message, kOwnFailure);
    }
    spdlog::warn("{}; {} runs at home", connected.error().message,
                 options_.command[0]);
  }
  // Not this process: where all CPUs of a share are busy with threads that
  // sleep and wake, Linux 6.18 lets those of other sessions wait for 0.4 s
  // (group scheduling; seen with OpenMP), and so would each of its moves.
  if (front_) {
    PinTo(launch.pid(), std::vector<unsigned>(registered_.cpus().begin(),
                                              registered_.cpus().end()));
  }
  auto waiter = Waiter::Make(loop_, [this] {
    for (auto& [pid, deputy] : deputies_) {
      deputy->OnAlarm();
    }
  });
  auto signals = SignalSource::Make(loop_, {SIGCHLD},
                                    [this](const auto&) { OnChildSignal(); });
  if (!waiter || !signals || (!front_ && !BeginTenure())) {
    return FailStart("no descriptors left", kOwnFailure);
  }
  waiter_ = *std::move(waiter);
  signals_ = *std::move(signals);
  hashes_ = std::make_unique<HashCache>(RuntimeDir() + "/hashes");
  const Nanos grace = GraceOf(registered_);
  auto ask = [this](const wire::OpenSession& open, const auto& opened) {
    AskForCamp(open, opened);
  };
  auto describe = [this](wire::Enter& enter) {
    DescribeTo(enter);
  };
  auto watch = options_.lend_files && !options_.InOwnSpace()
                   ? std::make_unique<FileWatch>(loop_)
                   : nullptr;
  places_ = std::make_unique<HomePlaces>(HomePlaces{
      loop_, clock_, *waiter_, *hashes_, BaselineOfThisProcess(),
      registered_.node().empty() ? "home" : registered_.node(), grace,
      options_.home_clock,
      std::make_unique<CampLinks>(
          CampLink::Places{loop_, clock_, grace, ask, watch.get()}, describe),
      MakeFolders(), HostPid{options_.front}, std::move(watch),
      options_.post_writes && !options_.InOwnSpace()});
  if (auto failed = Execute(launch)) {
    return failed;
  }
  ::prctl(PR_SET_TIMERSLACK, 1);
  TellFront(FrontMessage::Kind::kStarted, pids_.ToNode(main_));
  if (options_.InOwnSpace()) {
    if (auto begun = BeginInSpace(); !begun) {
      spdlog::warn("the job is not saved, and does not move as a whole: {}",
                   begun.error().message);
    }
    PlaceWhole();
  }
  OnChildSignal();
  return std::nullopt;
}

std::optional<int> Job::Execute(Launch& launch) {
  main_ = launch.pid();
  auto on_state = [this](int signal) {
    OnCommandState(signal != 0 ? CLD_STOPPED : CLD_CONTINUED, signal);
  };
  // A parent outside this process's pid namespace has no number here.
  auto started = launch.Go(
      options_.InOwnSpace() || !front_ ? 0 : options_.front, on_state);
  if (!started) {
    if (front_) {
      KillDescendants();  // it may be stopped before its exec
    }
    return FailStart(started.error().message, kOwnFailure);
  }
  int error = started->exec_error;
  if (error != 0) {
    return FailStart(WhyNotExecuted(options_.command[0], error),
                     StatusOfExecError(error));
  }
  if (started->filter_error != 0) {
    return FailStart(fmt::format("the kernel refuses the filter of --explain "
                                 "(see `ssictl check`): {}",
                                 std::strerror(started->filter_error)),
                     kOwnFailure);
  }
  if (options_.explain) {
    auto folders =
        options_.share_files
            ? FoldersToShare(options_.shared, ReadMounts().value_or(Mounts()))
            : std::vector<std::string>();
    explainer_ =
        std::make_unique<Explainer>(*options_.explain, std::move(folders),
                                    [this, on_state](pid_t pid, int signal) {
                                      if (pid == main_) {
                                        on_state(signal);
                                      }
                                    });
    if (started->at_exec) {
      explainer_->Begin(HostPid{main_});
    }
    return std::nullopt;
  }
  if (started->at_exec && !options_.on.empty()) {
    steered_.insert(main_);
    DeputyOf(main_).PlaceAtEntry(options_.on);
  } else if (started->at_exec) {
    DeputyOf(main_).PlaceAtEntry(
        registered_.best().empty() ? places_->node : registered_.best());
  }
  return std::nullopt;
}

// ---- children ---------------------------------------------------------------

void Job::OnChildSignal() {
  if (ending_) {
    return;
  }
  if (explainer_) {
    PollExplained();
  } else {
    PollDeputies();
    PollChildren();
  }
  EndIfEmpty();
}

// All are traced, so all that they do comes here.
void Job::PollExplained() {
  int status = 0;
  for (pid_t pid = 0; (pid = ::waitpid(-1, &status, __WALL | WNOHANG)) > 0;) {
    Stop stop = DecodeWaitStatus(status);
    explainer_->OnStop(HostPid{pid}, stop);
    if (stop.Dead() && pid == main_) {
      OnMainEnded(status);
    }
  }
}

Deputy& Job::DeputyOf(pid_t pid) {
  auto& deputy = deputies_[pid];
  if (!deputy) {
    Deputy::Hooks hooks;
    bool main = pid == main_ && front_;
    hooks.stopped = [this, main](int signal) {
      if (main) {
        front_stops_.OnStopped(signal);
      }
    };
    hooks.continued = [this, main] {
      if (main) {
        front_stops_.OnContinued();
      }
    };
    hooks.lost = [this, pid](const std::string& reason) {
      if (!GoBack(reason)) {
        OnLost(pid, reason);
        ::kill(pid, SIGKILL);
      }
    };
    hooks.spoiled = [this, pid](const std::string& reason) {
      OnLost(pid, reason);
    };
    // A process that is no longer traced may have been stopped meanwhile.
    hooks.changed = [this] {
      loop_.Post([this] { PollChildren(); });
    };
    hooks.moved = [this, pid](const Hop& hop) {
      if (link_) {
        link_->TellMove(pids_.ToNode(pid), CommandOf(pid), StatsOf(hop));
      }
    };
    hooks.bring_home = [this, pid](HostPid other, std::function<void()> then) {
      return BringHome(Raw(other), [this, pid, then = std::move(then)] {
        if (deputies_.contains(pid)) {
          then();
        }
      });
    };
    hooks.born = [this](HostPid child) -> Deputy& {
      return DeputyOf(Raw(child));
    };
    deputy = std::make_unique<Deputy>(*places_, HostPid{pid}, CommandOf(pid),
                                      std::move(hooks));
    if (options_.stats_fd >= 0) {
      home_usage_[pid] = std::make_unique<HomeUsage>(
          loop_, HostPid{pid}, [this, pid] { OnEndedAtHome(pid); });
    }
  }
  return *deputy;
}

bool Job::BringHome(pid_t pid, std::function<void()> then, int tries) {
  auto found = deputies_.find(pid);
  if (found == deputies_.end() ||
      (!found->second->Away() && !found->second->OnItsWay())) {
    return false;
  }
  auto look_again = [this, pid, then = std::move(then), tries] {
    constexpr int kMostTries = 100;
    constexpr std::chrono::milliseconds kPause{20};
    After(loop_, tries == 0 ? Nanos(0) : kPause, [this, pid, then, tries] {
      if (tries >= kMostTries || !BringHome(pid, then, tries + 1)) {
        then();
      }
    });
  };
  found->second->Move(
      places_->node, "another process looks at its memory",
      [look_again](const Deputy::MoveResult& /*result*/) { look_again(); });
  return true;
}

void Job::PollDeputies() {
  std::vector<pid_t> traced;
  for (const auto& [pid, deputy] : deputies_) {
    if (deputy->Traced()) {
      traced.push_back(pid);
    }
  }
  for (pid_t pid : traced) {
    if (DeputyOf(pid).PollStops()) {
      Reap(pid);
    }
  }
}

void Job::PollChildren() {
  while (auto ended = EndedChild()) {
    Reap(*ended);
  }
  auto found = deputies_.find(main_);
  bool traced = found != deputies_.end() && found->second->Traced();
  if (front_ && main_ > 0 && !main_status_ && !traced && !IsHeld()) {
    siginfo_t info{};
    while (::waitid(P_PID, static_cast<id_t>(main_), &info,
                    WSTOPPED | WCONTINUED | WNOHANG) == 0 &&
           info.si_pid == main_) {
      OnCommandState(info.si_code, info.si_status);
      info = {};
    }
  }
}

void Job::OnCommandState(int code, int status) {
  if (code == CLD_STOPPED) {
    front_stops_.OnStopped(status);
  } else if (code == CLD_CONTINUED) {
    front_stops_.OnContinued();
  }
}

// One that ends at home, untraced, is its parent's to reap: nobody tells us.
void Job::RetireEnded() {
  std::vector<pid_t> ended;
  for (const auto& [pid, deputy] : deputies_) {
    if (pid != main_ && !deputy->Traced() &&
        HasExited(LivingThread(HostPid{pid}))) {
      ended.push_back(pid);
    }
  }
  for (pid_t pid : ended) {
    Retire(pid);
  }
}

// But for its figures we are told.
void Job::OnEndedAtHome(pid_t pid) {
  auto found = deputies_.find(pid);
  if (pid != main_ && found != deputies_.end() && !found->second->Traced()) {
    Retire(pid);
  }
}

void Job::TellEnd(const Deputy& deputy) {
  if (!link_ || deputy.history().hops() == 0) {
    return;
  }
  wire::ProcessEnded ended;
  ended.set_pid(pids_.ToNode(Raw(deputy.pid())));
  for (const auto& [node, used] : deputy.CpuByNode()) {
    ended.set_cpu_away(ended.cpu_away() + InSeconds(used.user + used.system));
  }
  CpuTime at_home = UsedAtHome(Raw(deputy.pid()));
  ended.set_cpu(ended.cpu_away() + InSeconds(at_home.user + at_home.system));
  for (const auto& [number, count] : deputy.HomeCalls()) {
    ended.set_home_calls(ended.home_calls() + count);
  }
  link_->TellEnd(ended);
}

void Job::Retire(pid_t pid) {
  steered_.erase(pid);
  attempted_.erase(pid);
  loads_.erase(pid);
  auto found = deputies_.find(pid);
  found->second->OnEnded();
  // A zombie that somebody asks about (ssictl why) has a new one each time.
  const bool was_away = !found->second->history().lines().empty() ||
                        !found->second->CpuByNode().empty();
  if (WantsStats() && (pid == main_ || was_away)) {
    DescribeMember(*found->second, ended_.emplace_back());
  }
  TellEnd(*found->second);
  home_usage_.erase(pid);
  // Destroyed later: this may run inside one of its callbacks.
  retired_.push_back(std::move(found->second));
  deputies_.erase(found);
  loop_.Post([this] { retired_.clear(); });
}

// The one place where processes of the job are reaped.
void Job::Reap(pid_t pid) {
  steered_.erase(pid);
  if (deputies_.contains(pid)) {
    Retire(pid);
  } else if (pid == main_) {
    DescribeMain();
  }
  if (Tracee(HostPid{pid}).Detach()) {
    return;  // from the stop before its end, which is its parent's
  }
  int status = 0;
  if (::waitpid(pid, &status, __WALL) == pid && pid == main_) {
    OnMainEnded(status);
  }
}

std::vector<pid_t> Job::Members() const {
  return options_.adopted ? AdoptedMembers()
                          : WithDescendants(ChildrenOf(::getpid()));
}

}  // namespace ssi
