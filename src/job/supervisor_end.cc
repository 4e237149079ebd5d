// HomeSupervisor: messages from the front end, and job termination.
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>

#include <spdlog/spdlog.h>

#include "base/exit_status.h"
#include "job/explain/explain_report.h"
#include "job/home_supervisor.h"
#include "job/stats.h"
#include "proto/message.h"

namespace ssi {

namespace {

// Time that the remaining processes get to exit after CMD. After that the front
// end no longer waits for them.
constexpr Nanos kExitGrace = std::chrono::milliseconds(50);

}  // namespace

void HomeSupervisor::OnFrontMessage(const FrontMessage& message,
                                    std::string_view text,
                                    const std::vector<UniqueFd>& fds) {
  JobDeparture* departure = space_.departure();
  if (message.kind == FrontMessage::Kind::kSettled) {
    space_.OnStreamsSettled(message.value, text, fds);
  } else if (message.kind == FrontMessage::Kind::kSyncing) {
    space_.OnStreamsSyncing(message.value);
  } else if (message.kind == FrontMessage::Kind::kRequest) {
    requests_.OnHomeRequest(text);
  } else if (message.kind == FrontMessage::Kind::kStays &&
             departure != nullptr) {
    departure->OnStays(std::string(text));
  } else if (message.kind == FrontMessage::Kind::kYield &&
             departure != nullptr) {
    ending_ = true;  // these exits do not end the job
    departure->Yield();
    job_.front->SendText(FrontMessage::Kind::kYielded, {});
  } else if (message.kind == FrontMessage::Kind::kLeft &&
             departure != nullptr) {
    departure->OnLeft();
  } else if (message.kind == FrontMessage::Kind::kSignal ||
             message.kind == FrontMessage::Kind::kGroupSignal) {
    SignalCommand(message);
  } else if (message.kind == FrontMessage::Kind::kPause && !fds.empty()) {
    space_.PauseUntilReadable(fds.front());
  } else if (message.kind == FrontMessage::Kind::kAwake) {
    front_stops_.OnAwake();
  } else if (job_.options.task ||
             message.kind == FrontMessage::Kind::kNoOffsets) {
    space_.OnTaskMessage(message, text);
  }
}

// A CMD that leads a session is in an orphaned process group, where the
// terminal's stop signals have no effect (POSIX), so it gets SIGSTOP instead.
void HomeSupervisor::SignalCommand(const FrontMessage& message) {
  if (job_.main <= 0 || job_.main_status) {
    return;
  }
  int signal = message.value;
  bool stops = signal == SIGTSTP || signal == SIGTTIN || signal == SIGTTOU;
  if (stops && space_.IsHeld()) {
    space_.Postpone([this, message] { SignalCommand(message); });
    return;
  }
  const bool for_group = message.kind == FrontMessage::Kind::kGroupSignal;
  if (signal == SIGTERM &&
      space_.SaveBeforeSigterm(for_group ? Termination::Receiver::kGroup
                                         : Termination::Receiver::kCommand)) {
    return;
  }
  // If this process got the signal too, it was sent to every process of a tree
  // or cgroup, and CMD already has it.
  if (ConsumePendingSignal(signal) && for_group &&
      job_.options.away_from.empty()) {
    return;
  }
  const bool to_group = for_group || stops || signal == SIGCONT;
  if (job_.options.InOwnNamespaces() && to_group) {
    ::kill(-job_.main, stops ? SIGSTOP : signal);
  } else {
    ::kill(job_.main, signal);
  }
}

FrontStops::Hooks HomeSupervisor::StopHooks() {
  FrontStops::Hooks hooks;
  hooks.tell = [this](FrontMessage::Kind kind, int value) {
    job_.front->Tell(kind, value);
  };
  hooks.send_continue = [this] {
    if (job_.options.InOwnNamespaces()) {
      job_.front->Tell(FrontMessage::Kind::kContinue, 0);
    } else if (!front_gone_) {
      ::kill(::getppid(), SIGCONT);
    }
  };
  hooks.settled = [this] {
    EndIfEmpty();
  };
  return hooks;
}

void HomeSupervisor::OnFrontGone() {
  front_gone_ = true;
  if (!job_.main_status) {
    KillJob("the ssirun front end was killed");
  } else {
    EndIfEmpty();
  }
}

// ---- the end ----------------------------------------------------------------

bool HomeSupervisor::RestartFromCheckpoint(const std::string& reason) {
  const unsigned last = space_.LastCheckpoint();
  if (!job_.options.saving.goes_back() || last == 0 || job_.main_status ||
      space_.IsTerminating()) {
    return false;
  }
  // No process gets to react to the loss: the relay kills them all, including
  // this one.
  ending_ = true;
  job_.front->SendText(
      FrontMessage::Kind::kRestartFromCheckpoint,
      fmt::format("{}; the job rolls back to checkpoint {}", reason, last));
  return true;
}

// The parent sees the process killed and may ignore that; in a pipeline only
// the last command counts. So the job fails regardless of CMD's exit status.
void HomeSupervisor::OnLost(pid_t pid, const std::string& loss) {
  lost_ = true;
  const std::string reason =
      loss +
      RestartHint(job_.options.checkpoints.directory, space_.LastCheckpoint());
  if (job_.options.adopted) {
    job_.options.standard_error.Write(pid, fmt::format("ssi: {}\n", reason));
  }
  if (front_gone_) {
    // The process outlived CMD, so no front end is left to print this.
    job_.options.standard_error.Write(pid, fmt::format("ssirun: {}\n", reason));
  } else {
    spdlog::error("{}", reason);
  }
}

void HomeSupervisor::OnMainEnded(int wait_status) {
  wait_status = lost_ ? wait_status : space_.CheckResults(wait_status);
  job_.main_status = wait_status;
  space_.OnEnded(wait_status == 0 && !lost_);
  ReportStats();
  if (lost_) {
    job_.front->Tell(FrontMessage::Kind::kFailed, kOwnFailure);
  } else if (WIFSIGNALED(wait_status)) {
    job_.front->Tell(FrontMessage::Kind::kKilled, WTERMSIG(wait_status));
  } else {
    job_.front->Tell(FrontMessage::Kind::kExited, WEXITSTATUS(wait_status));
  }
  front_stops_.OnContinued();  // the front end may be stopped
}

void HomeSupervisor::ReportStats() {
  wire::JobStats stats;
  if (explainer_) {
    explainer_->Describe(*stats.mutable_explanation());
  }
  if (!members_.WantsStats()) {
    if (explainer_) {
      job_.front->SendLog(ExplanationText(stats.explanation()));
    }
    return;
  }
  stats.set_command(Joined(job_.options.command));
  stats.set_home(job_.options.away_from.empty() ? job_.node()
                                                : job_.options.away_from);
  stats.set_exit_status(ExitStatus());
  stats.set_seconds(InSeconds(job_.clock.Monotonic() - job_.started));
  if (job_.options.moves_whole) {
    *stats.add_processes() = space_.StatsOfWhole();
  }
  members_.DescribeAll(stats);
  if (!job_.options.away_from.empty()) {
    job_.front->SendText(FrontMessage::Kind::kStats, proto::Serialize(stats));
    return;
  }
  if (auto written = WriteStats(stats, job_.options.stats_fd); !written) {
    job_.front->SendLog(
        fmt::format("ssirun: --stats: {}\n", written.error().message));
  }
}

void HomeSupervisor::SealUndoLog() {
  if (JobUndoLog* log = space_.undo_log()) {
    log->Seal();
  }
}

void HomeSupervisor::EndIfEmpty() {
  if (!job_.main_status) {
    return;
  }
  bool woken = front_gone_ || front_stops_.Settled();
  siginfo_t unused{};
  bool alone =
      std::ranges::none_of(
          members_.deputies(),
          [](const auto& entry) { return entry.second->Away(); }) &&
      ::waitid(P_ALL, 0, &unused, WEXITED | WNOHANG | WNOWAIT | __WALL) != 0 &&
      errno == ECHILD;
  if (woken && alone) {
    SealUndoLog();
    // Posted, so that pending messages to the front end go out first.
    job_.loop.Post([this] { job_.loop.stop(); });
  } else if (!alone && !front_gone_ && !left_timer_.running()) {
    left_timer_.Start(kExitGrace, [this] { OnProcessesRemain(); });
  }
}

void HomeSupervisor::OnProcessesRemain() {
  job_.front->Tell(FrontMessage::Kind::kProcessesRemain, 0);
  if (!job_.front->Exists()) {
    spdlog::warn(
        "waiting until the processes started here exit; you can close the "
        "terminal. Ctrl-C brings them home, where they continue");
    front_gone_ = true;  // no further reports are expected
  }
}

int HomeSupervisor::ExitStatus() const {
  constexpr int kBySignal = 128;
  const int status = job_.main_status.value_or(SIGTERM);
  return lost_                 ? kOwnFailure
         : WIFSIGNALED(status) ? kBySignal + WTERMSIG(status)
                               : WEXITSTATUS(status);
}

void HomeSupervisor::KillJob(const std::string& reason) {
  spdlog::error("terminating the job: {}", reason);
  ending_ = true;
  if (!job_.main_status && job_.options.stats_fd >= 0) {
    job_.main_status = SIGKILL;
    if (!members_.deputies().contains(job_.main)) {
      members_.DescribeMain();
    }
    ReportStats();
  }
  KillDescendants([this](HostPid thread) {
    if (JobUndoLog* log = space_.undo_log()) {
      log->OnKilled(thread);
    }
  });
  SealUndoLog();
  job_.loop.stop();
}

}  // namespace ssi
