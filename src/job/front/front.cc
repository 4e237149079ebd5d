#include "job/front/front.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <vector>

#include "base/exit_status.h"
#include "base/printable.h"
#include "base/unix_socket.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/processes.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/threads.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;

// Delay before starting the witness, which costs as much as a short program.
constexpr Nanos kWitnessDelay = 1ms;

// All catchable signals, including fault signals: a real fault in this process
// is fatal even if blocked.
sigset_t RelayedSet() {
  sigset_t set;
  sigfillset(&set);
  return set;
}

// A running sender may be about to signal other processes too.
bool Runs(pid_t sender) {
  auto stat = StatFields::Read(HostPid{sender});
  return sender > 0 && stat && stat->state() == 'R';
}

void WriteMessage(int fd, std::string_view text) {
  const std::string shown = PrintableLines(text);
  (void)!::write(fd, shown.data(), shown.size());
}

}  // namespace

void SendToFront(const UniqueFd& front, FrontMessage::Kind kind, int value) {
  const FrontMessage message{kind, value};
  (void)SendWithFds(front.get(), std::as_bytes(std::span(&message, 1)), {});
}

void PrintViaFront(const UniqueFd& front, std::string_view text) {
  const FrontMessage head{FrontMessage::Kind::kLog, 0};
  std::string message(reinterpret_cast<const char*>(&head), sizeof head);
  message += text;
  (void)SendWithFds(front.get(), std::as_bytes(std::span(message)), {});
}

void CloseInheritedFds(std::vector<int> keep, Stderr standard_error) {
  int null = ::open("/dev/null", O_RDWR | O_CLOEXEC);
  if (null >= 0) {
    ::dup2(null, 0);
    ::dup2(null, 1);
    if (standard_error == Stderr::kLetGo) {
      ::dup2(null, 2);
    }
  }
  std::sort(keep.begin(), keep.end());
  unsigned from = 3;
  for (int fd : keep) {
    auto kept = static_cast<unsigned>(fd);
    if (kept > from) {
      ::close_range(from, kept - 1, 0);
    }
    from = std::max(from, kept + 1);
  }
  ::close_range(from, ~0U, 0);
}

// CMD's group is orphaned if no member has a parent in another group of the
// same session. The terminal's stop signals then have no effect, and background
// reads fail with EIO (POSIX). As CMD's parent, this process must have the same
// effect as the front end's parent would. So it stays in the session, in
// another group, only if that parent is there too.
void LeaveGroup(pid_t front_parent) {
  bool counts = front_parent > 0 && ::getsid(front_parent) == ::getsid(0) &&
                ::getpgid(front_parent) != ::getpgrp();
  if (counts || ::setsid() < 0) {
    ::setpgid(0, 0);
  }
}

StandardError StandardError::Now() {
  struct stat info {};
  return ::fstat(STDERR_FILENO, &info) == 0
             ? StandardError(info.st_dev, info.st_ino)
             : StandardError();
}

StandardError StandardError::Of(pid_t pid) {
  struct stat info {};
  return ::stat(FdPath(HostPid{pid}, STDERR_FILENO).c_str(), &info) == 0
             ? StandardError(info.st_dev, info.st_ino)
             : StandardError();
}

void StandardError::Write(pid_t pid, std::string_view text) const {
  auto process = PidFdOpen(pid);
  if (!process || file_ == 0) {
    return;
  }
  // Use the same open file description, to share its offset.
  auto its = PidFdGetFd(process->get(), STDERR_FILENO);
  struct stat info {};
  if (!its || ::fstat(its->get(), &info) != 0 || info.st_dev != device_ ||
      info.st_ino != file_) {
    return;
  }
  pollfd ready{its->get(), POLLOUT, 0};
  if (::poll(&ready, 1, 0) == 1 && (ready.revents & POLLOUT) != 0) {
    WriteMessage(its->get(), text);
  }
}

bool ConsumePendingSignal(int signal) {
  sigset_t set;
  sigemptyset(&set);
  sigaddset(&set, signal);
  const timespec now{};
  return signal != SIGCHLD && ::sigtimedwait(&set, nullptr, &now) == signal;
}

void KillDescendants(const std::function<void(HostPid)>& on_stop) {
  for (;;) {
    // The children of a killed process are reparented to us, and are found in
    // the next round at the latest.
    const auto found = WithDescendants(ChildrenOf(::getpid()));
    for (pid_t pid : found) {
      ::kill(pid, SIGKILL);
    }
    if (found.empty()) {
      return;
    }
    // Wait for only one child: a process that was reparented meanwhile has not
    // been killed yet.
    int status = 0;
    pid_t ended = ::waitpid(-1, &status, __WALL);
    if (ended > 0 && WIFSTOPPED(status)) {
      if (on_stop) {
        on_stop(HostPid{ended});
      }
      (void)::ptrace(PTRACE_CONT, ended, nullptr, nullptr);
    }
  }
}

int Front::Run(
    const std::function<int(UniqueFd socket, const sigset_t& mask)>& supervisor,
    int keep, const std::function<void()>& killed) {
  sigset_t mask;
  sigset_t relayed = RelayedSet();
  ::pthread_sigmask(SIG_BLOCK, &relayed, &mask);
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  auto sockets = MakeSocketPair(SOCK_SEQPACKET);
  if (!sockets) {
    (void)std::fprintf(stderr, "ssirun: %s\n", sockets.error().message.c_str());
    return kOwnFailure;
  }
  pid_t child = ::fork();
  if (child < 0) {
    (void)std::fprintf(stderr, "ssirun: fork: %s\n", std::strerror(errno));
    return kOwnFailure;
  }
  if (child == 0) {
    sockets->first.Reset();
    ::_exit(supervisor(std::move(sockets->second), mask));
  }
  // With an inherited SIG_IGN, a wait would block until all children exit.
  (void)::signal(SIGCHLD, SIG_DFL);
  sockets->second.Reset();
  std::vector<int> files = {sockets->first.get()};
  if (keep >= 0) {
    files.push_back(keep);
  }
  CloseInheritedFds(std::move(files), Stderr::kKeep);
  Front front(std::move(sockets->first), child);
  int status = front.Loop();
  if (!front.end_) {
    killed();
  }
  return status;
}

int Front::Loop() {
  sigset_t relayed = RelayedSet();
  UniqueFd signals(::signalfd(-1, &relayed, SFD_CLOEXEC));
  bool lasts = false;  // CMD ran for kWitnessDelay, or a signal arrived
  for (;;) {
    std::array<pollfd, 3> ready = {
        pollfd{signals.get(), POLLIN, 0}, pollfd{socket_.get(), POLLIN, 0},
        pollfd{witness_ ? witness_->socket().get() : -1, POLLIN, 0}};
    const bool young = command_ > 0 && !end_ && !lasts;
    const auto left = young ? std::optional<Nanos>(kWitnessDelay)
                            : signals_.TimeLeft(clock_.Monotonic());
    const int came = ::poll(ready.data(), ready.size(),
                            left ? static_cast<int>(*left / 1ms) + 1 : -1);
    if (came < 0) {
      continue;
    }
    ReadWitness(ready[2].revents);
    if ((ready[1].revents & (POLLIN | POLLHUP)) != 0 && !OnMessage()) {
      return end_ ? End() : KillJob();
    }
    signalfd_siginfo info{};
    if ((ready[0].revents & POLLIN) != 0 &&
        ::read(signals.get(), &info, sizeof info) == sizeof info) {
      OnSignal(info);
    }
    if (young && !end_ && (came == 0 || ready[0].revents != 0)) {
      lasts = true;
      OnStarted();
    }
    Relay();
  }
}

void Front::ReadWitness(short events) {
  if ((events & POLLHUP) != 0) {
    witness_.reset();  // the witness was killed
  } else if (events != 0) {
    witness_->Hear([this](const SentSignal& sent) { OnWitnessed(sent); });
  }
}

bool Front::OnMessage() {
  auto received = ReceiveWithFds(socket_.get(), std::size_t{64} << 10);
  if (!received || received->data.size() < sizeof(FrontMessage)) {
    return false;
  }
  FrontMessage message;
  std::memcpy(&message, received->data.data(), sizeof message);
  switch (message.kind) {
    case FrontMessage::Kind::kStarted:
      command_ = message.value;
      return true;
    case FrontMessage::Kind::kApart:
      apart_ = true;
      return true;
    case FrontMessage::Kind::kExited:
    case FrontMessage::Kind::kFailed:
    case FrontMessage::Kind::kKilled:
      end_ = message;
      witness_.reset();
      return true;
    case FrontMessage::Kind::kProcessesRemain:
      return false;
    case FrontMessage::Kind::kStopped:
      Stop(message.value);
      SendToFront(socket_, FrontMessage::Kind::kAwake, 0);
      return true;
    case FrontMessage::Kind::kLog:
      WriteMessage(STDERR_FILENO,
                   {reinterpret_cast<const char*>(received->data.data()) +
                        sizeof message,
                    received->data.size() - sizeof message});
      return true;
    default:
      return true;
  }
}

void Front::OnStarted() {
  group_ = ::getpgrp();
  if (auto witness = FrontWitness::Start(RelayedSet())) {
    witness_.emplace(*std::move(witness));
  }
  if (!apart_) {
    // Fails if the supervisor is in another session, but then no shell is
    // watching for our stops.
    (void)::setpgid(0, supervisor_);
  }
}

// The supervisor has either closed its socket, which it does only by exiting,
// or stays with the job's remaining processes. In the first case it is reaped,
// because only then does the job's resource usage reach our parent
// (getrusage(2), RUSAGE_CHILDREN).
int Front::End() {
  constexpr int kClosed = POLLHUP;
  pollfd closed{socket_.get(), 0, 0};
  if (::poll(&closed, 1, 0) > 0 && (closed.revents & kClosed) != 0) {
    ::waitpid(supervisor_, nullptr, 0);
  }
  if (end_->kind == FrontMessage::Kind::kKilled) {
    DieBy(end_->value);
  }
  return end_->value;
}

// Stops this process until a shell sends SIGCONT, or the supervisor does when
// CMD continues. Uses the signal that stopped CMD, because shells display it.
void Front::Stop(int signal) {
  bool of_terminal =
      signal == SIGTSTP || signal == SIGTTIN || signal == SIGTTOU;
  // The kernel drops those in an orphaned process group.
  if (of_terminal && ::getsid(::getppid()) == ::getsid(0)) {
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, signal);
    (void)::raise(signal);
    ::sigprocmask(SIG_UNBLOCK, &set, nullptr);  // stops here
    ::sigprocmask(SIG_BLOCK, &set, nullptr);
  } else {
    (void)::raise(SIGSTOP);
  }
}

void Front::OnSignal(const signalfd_siginfo& info) {
  auto signal = static_cast<int>(info.ssi_signo);
  if (signal == SIGCHLD) {
    int status = 0;
    // The supervisor's exit is detected on the socket. The job's orphans are
    // reparented here only after that.
    while (::waitpid(-1, &status, WNOHANG) > 0) {
    }
    return;
  }
  const SentSignal sent{signal, static_cast<pid_t>(info.ssi_pid)};
  // Ignore our own signals (SIGPIPE) and those sent to wake us.
  if (sent.sender == ::getpid() || sent.sender == supervisor_ ||
      (command_ > 0 && sent.sender == command_ && signal == SIGCONT)) {
    return;
  }
  if (witness_) {
    signals_.OnSignal(sent, clock_.Monotonic());
  } else if (!CameByTerminal(info)) {
    SendToFront(socket_, FrontMessage::Kind::kSignal, signal);
  }
}

// Returns whether the terminal sent the signal to CMD's group, so that CMD has
// it already. The signals of a hangup go only to the session leader.
bool Front::CameByTerminal(const signalfd_siginfo& info) const {
  const int signal = static_cast<int>(info.ssi_signo);
  return !apart_ && command_ > 0 && info.ssi_code == SI_KERNEL &&
         signal != SIGHUP && signal != SIGCONT &&
         ::getpgid(command_) == ::getpgrp();
}

void Front::OnWitnessed(const SentSignal& sent) {
  signals_.OnWitnessed(sent, clock_.Monotonic());
  if (apart_) {
    SendToFront(socket_, FrontMessage::Kind::kGroupSignal, sent.signal);
  }
}

// Forwards, in order, the signals that were sent only to the front end.
void Front::Relay() {
  for (Nanos now = clock_.Monotonic(); const auto* next = signals_.Next(now);) {
    if (Runs(next->sender) && signals_.Postpone(now)) {
      return;
    }
    if (witness_) {
      witness_->HearAll([this](const SentSignal& sent) { OnWitnessed(sent); });
    }
    const int signal = next->signal;
    // If CMD has left the witness's group, it has missed group signals too.
    const pid_t group = ::getpgid(command_);
    const bool has_left = !apart_ && group > 0 && group != group_;
    if (signals_.Take() || has_left) {
      SendToFront(socket_, FrontMessage::Kind::kSignal, signal);
    }
  }
}

// Dies of `signal`, for the shell to see, without dumping core.
void Front::DieBy(int signal) {
  rlimit none{0, 0};
  ::setrlimit(RLIMIT_CORE, &none);
  ::prctl(PR_SET_DUMPABLE, 0);
  (void)::signal(signal, SIG_DFL);
  sigset_t set;
  sigemptyset(&set);
  sigaddset(&set, signal);
  (void)::raise(signal);
  ::sigprocmask(SIG_UNBLOCK, &set, nullptr);
  constexpr int kBySignal = 128;
  ::_exit(kBySignal + signal);
}

// Called if the supervisor was killed: the job cannot run without it.
int Front::KillJob() {
  KillDescendants();
  (void)std::fprintf(
      stderr,
      "ssirun: the home supervisor was killed; the job was terminated\n");
  return kOwnFailure;
}

}  // namespace ssi
