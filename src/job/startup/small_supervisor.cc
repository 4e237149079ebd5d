#include "job/startup/small_supervisor.h"

#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/cpus.h"
#include "base/exit_status.h"
#include "base/fd_reserve.h"
#include "base/unix_socket.h"
#include "base/version.h"
#include "job/front/front.h"
#include "job/startup/exec_error.h"
#include "job/startup/handover.h"
#include "libssi/fields.h"
#include "process/procfs/processes.h"

namespace ssi {

namespace {

// Field numbers from control.proto.
constexpr unsigned kRegisterJob = 1;
constexpr unsigned kRegistered = 2;
constexpr unsigned kJob = 1;  // of RegisterJob
constexpr unsigned kSupervisor = 2;
constexpr unsigned kFront = 9;
constexpr unsigned kRelease = 12;
constexpr unsigned kCpus = 2;  // of Registered
constexpr unsigned kError = 3;
constexpr unsigned kLoginNode = 22;

// After this, ssi-job retries with a longer timeout.
constexpr int kDaemonLimitMs = 500;
// ssi-job costs less than a tenth of this to load.
constexpr int kHandoverDelayMs = 100;
constexpr int kStopPollMs = 50;

// ---- the daemon -------------------------------------------------------------

bool SendRegistration(const Handover& state) {
  const std::string id = fmt::format("{:016x}", state.job);
  writer job{};
  put_bytes(&job, kJob, id.data(), id.size());
  put_number(&job, kSupervisor, static_cast<std::uint64_t>(::getpid()));
  put_number(&job, kFront, static_cast<std::uint64_t>(state.front));
  put_bytes(&job, kRelease, SSI_VERSION, sizeof SSI_VERSION - 1);
  writer message{};
  put_message(&message, kRegisterJob, &job);
  return !message.overflow &&
         ::send(state.daemon, message.data, message.size, MSG_NOSIGNAL) > 0;
}

// The node's share of the CPUs, if it has one.
std::vector<unsigned> CpusIn(text registered) {
  std::vector<unsigned> cpus;
  text list = find(registered, kCpus).bytes;
  for (std::uint64_t cpu = 0; take_varint(&list, &cpu);) {
    cpus.push_back(static_cast<unsigned>(cpu));
  }
  return cpus;
}

// Returns false on anything unusual; ssi-job then retries and reports the
// error.
bool Register(Handover& state, std::vector<unsigned>& cpus) {
  state.job = RandomId();
  pollfd ready{state.daemon, POLLIN, 0};
  if (!SendRegistration(state) || ::poll(&ready, 1, kDaemonLimitMs) != 1) {
    return false;
  }
  const ssize_t size =
      ::recv(state.daemon, state.answer.data(), state.answer.size(), MSG_TRUNC);
  if (size <= 0 || static_cast<std::size_t>(size) > state.answer.size()) {
    return false;
  }
  state.answer_size = static_cast<std::size_t>(size);
  const text answer{reinterpret_cast<unsigned char*>(state.answer.data()),
                    state.answer_size};
  const field registered = find(answer, kRegistered);
  cpus = CpusIn(registered.bytes);
  // On a login node, programs are placed from the start.
  return registered.number == kRegistered &&
         find(registered.bytes, kLoginNode).number != kLoginNode &&
         find(registered.bytes, kError).bytes.size == 0;
}

// ---- CMD --------------------------------------------------------------------

struct Start {
  char** command = nullptr;
  sigset_t mask{};
  std::unique_ptr<std::byte[]> stack;
  int error = 0;  // errno of the exec
};

int BecomeCommand(void* argument) {
  auto& start = *static_cast<Start*>(argument);
  ::pthread_sigmask(SIG_SETMASK, &start.mask, nullptr);
  ::execvp(start.command[0], start.command);
  start.error = errno;
  return StatusOfExecError(start.error);
}

// Until its exec the child shares our memory (CLONE_VM) and has only its own
// stack: copying the address space would cost more than everything else here.
// vfork(2) is not used, because we would hang in it if the user stopped the
// child before the exec. Until the exec no call here may fail, because errno is
// shared.
pid_t StartCommand(Start& start, const UniqueFd& front) {
  std::size_t words = 0;
  while (start.command[words] != nullptr) {
    ++words;
  }
  // execvp() copies argv and each directory of PATH onto its stack.
  constexpr std::size_t kStack = std::size_t{64} << 10;
  const std::size_t size = kStack + words * sizeof(char*);
  start.stack = std::make_unique_for_overwrite<std::byte[]>(size);
  auto executed = MakePipe();  // closed by the exec
  if (!executed) {
    return -1;
  }
  constexpr std::size_t kAligned = 16;
  auto top = reinterpret_cast<std::uintptr_t>(start.stack.get() + size);
  const pid_t child =
      ::clone(BecomeCommand, reinterpret_cast<void*>(top - top % kAligned),
              CLONE_VM | SIGCHLD, &start);
  executed->in.Reset();
  std::array<pollfd, 2> ready = {pollfd{executed->out.get(), POLLIN, 0},
                                 pollfd{front.get(), 0, 0}};
  siginfo_t info{};
  while (child > 0 && info.si_pid == 0 &&
         ::poll(ready.data(), ready.size(), kStopPollMs) == 0) {
    ::waitid(P_PID, static_cast<id_t>(child), &info,
             WSTOPPED | WNOHANG | WNOWAIT);
  }
  return child;
}

// Returns whether the zombie `command` is our only child.
bool IsAlone(pid_t command) {
  std::array<char, 64> children{};
  auto file =
      Open(fmt::format("/proc/self/task/{}/children", ::getpid()), O_RDONLY);
  return file &&
         ::read(file->get(), children.data(), children.size() - 1) > 0 &&
         fmt::format("{} ", command) == children.data();
}

bool IsZombie(pid_t command) {
  siginfo_t info{};
  return ::waitid(P_PID, static_cast<id_t>(command), &info,
                  WEXITED | WNOHANG | WNOWAIT) == 0 &&
         info.si_pid == command;
}

// Reaps CMD and sends its status to the front end.
void ReportEnd(pid_t command, const UniqueFd& front) {
  int status = 0;
  if (::waitpid(command, &status, 0) != command) {
    return;
  }
  if (WIFSIGNALED(status)) {
    SendToFront(front, FrontMessage::Kind::kKilled, WTERMSIG(status));
  } else {
    SendToFront(front, FrontMessage::Kind::kExited, WEXITSTATUS(status));
  }
}

int FailStart(const UniqueFd& front, const std::string& reason, int status) {
  PrintViaFront(front, fmt::format("ssirun: {}\n", reason));
  SendToFront(front, FrontMessage::Kind::kFailed, status);
  return status;
}

// ---- the handover -----------------------------------------------------------

// Waits for a message or SIGCHLD, at most until ssi-job is worth loading.
void AwaitFirstEvent(const Handover& state) {
  sigset_t children;
  sigemptyset(&children);
  sigaddset(&children, SIGCHLD);
  const UniqueFd signals(::signalfd(-1, &children, SFD_CLOEXEC));
  std::array<pollfd, 3> ready = {pollfd{state.front_socket, POLLIN, 0},
                                 pollfd{state.daemon, POLLIN, 0},
                                 pollfd{signals.get(), POLLIN, 0}};
  (void)::poll(ready.data(), ready.size(), kHandoverDelayMs);
}

// Makes ssid fail its requests to this job. ssi-job registers again, as it does
// after the loss of a daemon.
void Unregister(int daemon) {
  ::shutdown(daemon, SHUT_RDWR);
  for (char unused = 0; ::recv(daemon, &unused, 1, MSG_DONTWAIT) > 0;) {
  }
}

// Passes the front end's signals on to CMD. Returns false if it has died.
bool ForwardSignals(const Handover& state) {
  FrontMessage message;
  ssize_t size = 0;
  while ((size = ::recv(state.front_socket, &message, sizeof message,
                        MSG_DONTWAIT)) > 0) {
    if (message.kind == FrontMessage::Kind::kSignal ||
        message.kind == FrontMessage::Kind::kGroupSignal) {
      ::kill(state.command, message.value);
    }
  }
  return size < 0 && errno == EAGAIN;
}

// Executes ssi-job, and retries because a shortage of resources may pass.
// Returns only when CMD has ended.
void HandOverWhileRunning(const SmallJob& job, const Handover& state,
                          const UniqueFd& front) {
  constexpr std::uint64_t kSilentTries = 10;
  for (std::uint64_t tries = 1;; ++tries) {
    RaiseFileLimit();  // CMD keeps its limit
    const Error error = HandOver(state, job.program, job.arguments);
    if (IsZombie(state.command)) {
      return;
    }
    if (tries == kSilentTries) {
      Unregister(state.daemon);
      PrintViaFront(front, fmt::format("ssirun: {}; the job stays on this node "
                                       "until that succeeds\n",
                                       error.message));
    }
    if (!ForwardSignals(state)) {
      KillDescendants();
      return;
    }
    (void)::poll(nullptr, 0, kHandoverDelayMs);
  }
}

}  // namespace

int RunSmallSupervisor(const SmallJob& job, UniqueFd front,
                       const sigset_t& mask) {
  Handover state;
  state.front = job.front;
  state.front_socket = front.get();
  state.mask = mask;
  state.standard_error = StandardError::Now();
  state.daemon = job.daemon;
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  std::vector<unsigned> cpus;
  Start start{job.command, mask, nullptr};
  if (Register(state, cpus)) {
    // CMD inherits the CPU affinity.
    const auto ours = cpus.empty() ? cpus : AllowedCpus();
    PinTo(0, cpus);
    // A nested ssirun recognizes the job by this name (outer_job.h).
    ::prctl(PR_SET_NAME, kSupervisorName);
    state.command = StartCommand(start, front);
    if (!cpus.empty()) {
      SetCpus(0, ours);
    }
  }
  if (state.command < 0) {
    state.daemon = -1;
    auto failed = HandOver(state, job.program, job.arguments);
    return FailStart(front, failed.message, kOwnFailure);
  }
  if (start.error != 0) {
    return FailStart(front, WhyNotExecuted(job.command[0], start.error),
                     StatusOfExecError(start.error));
  }
  LeaveGroup(job.front_parent);
  CloseInheritedFds({front.get(), state.daemon, job.program}, Stderr::kLetGo);
  SendToFront(front, FrontMessage::Kind::kStarted, state.command);

  AwaitFirstEvent(state);
  if (!IsZombie(state.command) || !IsAlone(state.command)) {
    HandOverWhileRunning(job, state, front);
  }
  ReportEnd(state.command, front);
  return 0;
}

}  // namespace ssi
