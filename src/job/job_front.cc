// What the job and its front say to each other.
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <vector>

#include <spdlog/spdlog.h>

#include "base/exit_status.h"
#include "job/job.h"

namespace ssi {

namespace {

// What the front takes in one message, and some.
constexpr std::size_t kMostLog = std::size_t{32} << 10;

// What is just ending when CMD has ended has this long; then the front does not
// wait for it.
constexpr Nanos kJustEnding = std::chrono::milliseconds(50);

// It is blocked here.
bool HasComeToUs(int signal) {
  sigset_t set;
  sigemptyset(&set);
  sigaddset(&set, signal);
  const timespec now{};
  return signal != SIGCHLD && ::sigtimedwait(&set, nullptr, &now) == signal;
}

}  // namespace

void Job::TellFront(FrontMessage::Kind kind, int value) {
  FrontMessage message{kind, value};
  if (front_) {
    (void)front_->Send(std::as_bytes(std::span(&message, 1)));
  }
}

void Job::SendText(FrontMessage::Kind kind, std::string_view text) {
  FrontMessage head{kind, 0};
  std::vector<std::byte> bytes(sizeof head + text.size());
  std::memcpy(bytes.data(), &head, sizeof head);
  std::memcpy(bytes.data() + sizeof head, text.data(), text.size());
  (void)front_->Send(bytes);
}

void Job::SendLog(std::string_view text) {
  if (!front_) {
    (void)WriteAll(STDERR_FILENO, text.data(), text.size());
    return;
  }
  for (; text.size() > kMostLog; text.remove_prefix(kMostLog)) {
    SendText(FrontMessage::Kind::kLog, text.substr(0, kMostLog));
  }
  SendText(FrontMessage::Kind::kLog, text);
}

void Job::OnFrontMessage(std::span<const std::byte> data,
                         const std::vector<UniqueFd>& fds) {
  FrontMessage message;
  if (data.size() < sizeof message) {
    return;
  }
  std::memcpy(&message, data.data(), sizeof message);
  if (message.kind == FrontMessage::Kind::kSettled) {
    auto text = data.subspan(sizeof message);
    OnStreamsSettled(message.value,
                     {reinterpret_cast<const char*>(text.data()), text.size()},
                     fds);
    return;
  }
  const auto body = data.subspan(sizeof message);
  const std::string_view text(reinterpret_cast<const char*>(body.data()),
                              body.size());
  if (message.kind == FrontMessage::Kind::kRequest) {
    OnHomeRequest(text);
  } else if (message.kind == FrontMessage::Kind::kStays && departure_) {
    departure_->OnStays(std::string(text));
  } else if (message.kind == FrontMessage::Kind::kYield && departure_) {
    ending_ = true;  // these ends are not the job's
    departure_->Yield();
    SendText(FrontMessage::Kind::kYielded, {});
  } else if (message.kind == FrontMessage::Kind::kLeft && departure_) {
    departure_->OnLeft();
  } else if (message.kind == FrontMessage::Kind::kSignal ||
             message.kind == FrontMessage::Kind::kGroupSignal) {
    SignalCommand(message);
  } else if (message.kind == FrontMessage::Kind::kAwake) {
    front_stops_.OnAwake();
  }
}

// A CMD that leads a session is in an orphaned group, where a terminal's stop
// signals do nothing (POSIX): there it is stopped by the one that always does.
void Job::SignalCommand(const FrontMessage& message) {
  if (main_ <= 0 || main_status_) {
    return;
  }
  int signal = message.value;
  bool stops = signal == SIGTSTP || signal == SIGTTIN || signal == SIGTTOU;
  if (stops && halt_ && halt_->Holds()) {
    halt_->Postpone([this, message] { SignalCommand(message); });
    return;
  }
  const bool for_group = message.kind == FrontMessage::Kind::kGroupSignal;
  // What was sent to each process of a tree or control group has come to us,
  // too, and to CMD.
  if (HasComeToUs(signal) && for_group) {
    return;
  }
  const bool to_group = for_group || stops || signal == SIGCONT;
  if (options_.InOwnSpace() && to_group) {
    ::kill(-main_, stops ? SIGSTOP : signal);
  } else {
    ::kill(main_, signal);
  }
}

FrontStops::Hooks Job::StopHooks() {
  FrontStops::Hooks hooks;
  hooks.tell = [this](FrontMessage::Kind kind, int value) {
    TellFront(kind, value);
  };
  hooks.send_continue = [this] {
    if (options_.InOwnSpace()) {
      TellFront(FrontMessage::Kind::kContinue, 0);
    } else if (!front_gone_) {
      ::kill(::getppid(), SIGCONT);
    }
  };
  hooks.settled = [this] {
    EndIfEmpty();
  };
  return hooks;
}

void Job::OnFrontGone() {
  front_gone_ = true;
  if (!main_status_) {
    KillJob("the front of ssirun was killed");
  } else {
    EndIfEmpty();
  }
}

// ---- the end ----------------------------------------------------------------

// Who waits for the process sees it killed, and may make little of that: of a
// pipeline only the last command counts. So the job has failed, whatever CMD
// makes of it.
void Job::OnLost(pid_t pid, const std::string& loss) {
  lost_ = true;
  const std::string reason =
      loss + HowToGoOn(options_.checkpoints.folder,
                       checkpoints_ ? checkpoints_->Last() : 0);
  if (options_.adopted) {
    options_.standard_error.Write(pid, fmt::format("ssi: {}\n", reason));
  }
  if (front_gone_) {
    // CMD had left it behind: nobody else is there to say it.
    options_.standard_error.Write(pid, fmt::format("ssirun: {}\n", reason));
  } else {
    spdlog::error("{}", reason);
  }
}

void Job::OnMainEnded(int wait_status) {
  main_status_ = wait_status;
  OnSavedJobEnded(wait_status == 0 && !lost_);
  TellStats();
  if (lost_) {
    TellFront(FrontMessage::Kind::kFailed, kOwnFailure);
  } else if (WIFSIGNALED(wait_status)) {
    TellFront(FrontMessage::Kind::kKilled, WTERMSIG(wait_status));
  } else {
    TellFront(FrontMessage::Kind::kExited, WEXITSTATUS(wait_status));
  }
  front_stops_.OnContinued();  // CMD was stopped, maybe, and it as well
}

void Job::EndIfEmpty() {
  bool woken = front_gone_ || front_stops_.Settled();
  siginfo_t unused{};
  bool alone =
      ::waitid(P_ALL, 0, &unused, WEXITED | WNOHANG | WNOWAIT | __WALL) != 0 &&
      errno == ECHILD;
  if (main_status_ && woken && alone) {
    // After what was just said to the front.
    loop_.Post([this] { loop_.stop(); });
  } else if (main_status_ && !alone && !front_gone_ && !left_timer_.running()) {
    left_timer_.Start(kJustEnding, [this] { OnOthersLive(); });
  }
}

void Job::OnOthersLive() {
  TellFront(FrontMessage::Kind::kOthersLive, 0);
  if (!front_) {
    spdlog::warn(
        "stays until what was started here has ended; the terminal may be "
        "closed. Ctrl-C brings all home, where it goes on");
    front_gone_ = true;  // nobody waits to hear more
  }
}

int Job::ExitStatus() const {
  constexpr int kBySignal = 128;
  const int status = main_status_.value_or(SIGTERM);
  return lost_                 ? kOwnFailure
         : WIFSIGNALED(status) ? kBySignal + WTERMSIG(status)
                               : WEXITSTATUS(status);
}

void Job::KillJob(const std::string& reason) {
  spdlog::error("the job is ended: {}", reason);
  ending_ = true;
  if (!main_status_ && options_.stats_fd >= 0) {
    main_status_ = SIGKILL;
    if (!deputies_.contains(main_)) {
      DescribeMain();
    }
    TellStats();
  }
  KillDescendants();
  loop_.stop();
}

}  // namespace ssi
