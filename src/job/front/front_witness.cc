#include "job/front/front_witness.h"

#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <optional>
#include <utility>

#include "base/files.h"
#include "base/unix_socket.h"
#include "job/front/front.h"

namespace ssi {

namespace {

// Pseudo signal number: all signals before the given request are reported.
constexpr int kSyncMarker = 0;
// A stopped witness does not reply.
constexpr int kAnswerLimitMs = 200;

// Tools that signal ssirun or CMD by name must not match the witness.
void HideName() {
  ::prctl(PR_SET_NAME, "ssi-signals");
  const std::string line = ReadFile("/proc/self/cmdline").value_or("");
  char* words = program_invocation_name;
  if (line.starts_with(words)) {
    std::memset(words, 0, line.size());
  }
}

void Tell(const UniqueFd& socket, const SentSignal& sent) {
  (void)::send(socket.get(), &sent, sizeof sent, MSG_NOSIGNAL);
}

[[noreturn]] void Listen(const UniqueFd& socket, const sigset_t& set) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);  // also while it is stopped
  CloseInheritedFds({socket.get()}, Stderr::kLetGo);
  HideName();
  const UniqueFd signals(::signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK));
  std::array<pollfd, 2> ready = {pollfd{socket.get(), POLLIN, 0},
                                 pollfd{signals.get(), POLLIN, 0}};
  while (::poll(ready.data(), ready.size(), -1) >= 0 || errno == EINTR) {
    const bool asked = ready[0].revents != 0;
    int question = 0;
    if (asked && ::recv(socket.get(), &question, sizeof question, 0) <= 0) {
      break;
    }
    signalfd_siginfo info{};
    while (::read(signals.get(), &info, sizeof info) == sizeof info) {
      Tell(socket, {static_cast<int>(info.ssi_signo),
                    static_cast<pid_t>(info.ssi_pid)});
    }
    if (asked) {
      Tell(socket, {kSyncMarker, question});
    }
  }
  ::_exit(0);
}

std::optional<SentSignal> Receive(const UniqueFd& socket, int limit_ms) {
  pollfd ready{socket.get(), POLLIN, 0};
  SentSignal sent;
  return ::poll(&ready, 1, limit_ms) == 1 &&
                 ::recv(socket.get(), &sent, sizeof sent, 0) == sizeof sent
             ? std::optional(sent)
             : std::nullopt;
}

}  // namespace

Result<FrontWitness> FrontWitness::Start(const sigset_t& signals) {
  SSI_ASSIGN(auto sockets, MakeSocketPair(SOCK_SEQPACKET));
  const pid_t child = ::fork();
  if (child == 0) {
    sockets.first.Reset();
    Listen(sockets.second, signals);
  }
  if (child < 0) {
    return FailErrno(errno, "fork");
  }
  SSI_ASSIGN(UniqueFd process, PidFdOpen(child));
  return FrontWitness(std::move(process), std::move(sockets.first));
}

FrontWitness::~FrontWitness() {
  if (process_.valid()) {
    (void)::syscall(SYS_pidfd_send_signal, process_.get(), SIGKILL, nullptr, 0);
    siginfo_t unused{};
    (void)::waitid(P_PIDFD, static_cast<id_t>(process_.get()), &unused,
                   WEXITED);
  }
}

void FrontWitness::Hear(const OnWitnessed& on_heard) {
  while (auto sent = Receive(socket_, 0)) {
    on_heard(*sent);
  }
}

void FrontWitness::HearAll(const OnWitnessed& on_heard) {
  const SentSignal end{kSyncMarker, ++questions_};
  if (::send(socket_.get(), &questions_, sizeof questions_, MSG_NOSIGNAL) < 0) {
    return;
  }
  auto sent = Receive(socket_, kAnswerLimitMs);
  for (; sent && *sent != end; sent = Receive(socket_, kAnswerLimitMs)) {
    on_heard(*sent);
  }
}

}  // namespace ssi
