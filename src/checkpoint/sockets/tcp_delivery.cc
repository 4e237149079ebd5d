#include "checkpoint/sockets/tcp_delivery.h"

#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <cstring>
#include <limits>
#include <optional>
#include <utility>

#include <spdlog/spdlog.h>

#include "base/files.h"
#include "base/unix_socket.h"
#include "checkpoint/processes/process_tree.h"
#include "checkpoint/sockets/tcp_senders.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/threads.h"

namespace ssi::checkpoint {

namespace {

constexpr const char* kDeliveryName = "ssi-tcp";
// Acknowledgements, send timeouts and closed sockets cause no event.
constexpr int kDeliveryTickMs = 50;

// A message between the supervisor and the delivery process.
struct DeliveryMessage {
  enum class Kind : int {
    kAttached,   // value: 0 or an errno
    kIsStopped,  // value: a tid in the request, 0 or 1 in the reply
    kSuspend,    // answered by one kBacklog for each, then kDone
    kBacklog,    // value: TcpEnding; fds: the socket, and a memfd with the data
    kDone,       // no thread is traced any more
  };
  Kind kind = Kind::kDone;
  int value = 0;

  Status SendTo(const UniqueFd& link, std::span<const int> fds = {}) const {
    return SendWithFds(link.get(), std::as_bytes(std::span(this, 1)), fds);
  }
};
using DeliveryKind = DeliveryMessage::Kind;

struct ReceivedDeliveryMessage {
  DeliveryMessage message;
  std::vector<UniqueFd> fds;
};

Result<ReceivedDeliveryMessage> ReceiveDeliveryMessage(const UniqueFd& link) {
  DeliveryMessage message;
  auto received = ReceiveWithFds(link.get(), sizeof message);
  // A peer that exits with a request unread causes this once. Its own messages
  // are still queued.
  if (!received && received.error().sys_errno == ECONNRESET) {
    received = ReceiveWithFds(link.get(), sizeof message);
  }
  if (!received) {
    return std::unexpected(received.error());
  }
  if (received->data.size() != sizeof message) {
    return Fail(ErrorCode::kGone, "{} was killed", kDeliveryName);
  }
  std::memcpy(&message, received->data.data(), sizeof message);
  return ReceivedDeliveryMessage{message, std::move(received->fds)};
}

// ---- the delivery process ---------------------------------------------------

class DeliveryProcess {
 public:
  DeliveryProcess(UniqueFd link, TcpBacklogs& backlogs)
      : link_(std::move(link)), backlogs_(backlogs), senders_(backlogs) {}

  Status Run(std::span<const HostPid> job);

 private:
  void Isolate();
  // Returns true if the supervisor has sent a request.
  bool Wait();
  Status Answer();
  void DiscardUnwantedInput();

  UniqueFd link_;
  UniqueFd child_signals_;
  TcpBacklogs& backlogs_;
  TcpSenders senders_;
};

Status DeliveryProcess::Run(std::span<const HostPid> job) {
  Isolate();
  const Status attached = senders_.Attach(job);
  const DeliveryMessage report{DeliveryKind::kAttached,
                               attached ? 0 : attached.error().sys_errno};
  SSI_TRY(report.SendTo(link_));
  SSI_TRY(attached);
  while (!backlogs_.empty()) {
    senders_.Poll();
    if (Wait()) {
      SSI_TRY(Answer());
    }
    for (auto at = backlogs_.begin(); at != backlogs_.end();) {
      at = at->second.Flush() ? backlogs_.erase(at) : std::next(at);
    }
  }
  senders_.Detach();
  return DeliveryMessage{DeliveryKind::kDone}.SendTo(link_);
}

// Drops the supervisor's fds and signal handlers.
void DeliveryProcess::Isolate() {
  ::prctl(PR_SET_NAME, kDeliveryName);
  sigset_t signals;
  sigfillset(&signals);
  ::sigprocmask(SIG_SETMASK, &signals, nullptr);
  std::vector<int> keep = HeldTcpFds();
  keep.push_back(link_.get());
  (void)ForEachNumericEntry("/proc/self/fd", [&keep](int directory, int fd) {
    if (fd != directory && std::ranges::count(keep, fd) == 0) {
      ::close(fd);
    }
  });
  sigemptyset(&signals);
  sigaddset(&signals, SIGCHLD);
  child_signals_.Reset(::signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK));
}

bool DeliveryProcess::Wait() {
  std::vector<pollfd> waits = {{link_.get(), POLLIN, 0},
                               {child_signals_.get(), POLLIN, 0}};
  for (const auto& [inode, backlog] : backlogs_) {
    if (!backlog.Unsent().empty()) {
      waits.push_back({backlog.socket.fd(), POLLOUT, 0});
    }
  }
  if (::poll(waits.data(), waits.size(), kDeliveryTickMs) == 0) {
    DiscardUnwantedInput();
  }
  signalfd_siginfo unused{};
  while (::read(child_signals_.get(), &unused, sizeof unused) > 0) {
  }
  return waits.front().revents != 0;
}

Status DeliveryProcess::Answer() {
  SSI_ASSIGN(const auto request, ReceiveDeliveryMessage(link_));
  if (request.message.kind == DeliveryKind::kIsStopped) {
    senders_.Poll();
    const bool stopped = senders_.IsStopped(HostPid{request.message.value});
    return DeliveryMessage{DeliveryKind::kIsStopped, stopped ? 1 : 0}.SendTo(
        link_);
  }
  for (const auto& [inode, backlog] : backlogs_) {
    SSI_ASSIGN(const UniqueFd file, MakeMemFd(kDeliveryName));
    const std::string_view data = backlog.Unsent();
    SSI_TRY(WriteAll(file.get(), data.data(), data.size()));
    const DeliveryMessage message{DeliveryKind::kBacklog,
                                  static_cast<int>(backlog.ending)};
    const std::array fds = {backlog.socket.fd(), file.get()};
    SSI_TRY(message.SendTo(link_, fds));
  }
  backlogs_.clear();
  return {};
}

// Nobody reads a socket that the job has closed, so its peer would block
// forever.
void DeliveryProcess::DiscardUnwantedInput() {
  for (const auto& [inode, backlog] : backlogs_) {
    if (backlog.socket.Unread() > 0 && !senders_.HaveOpen(inode)) {
      while (!backlog.socket.Receive().empty()) {
      }
    }
  }
}

// ---- the supervisor's side --------------------------------------------------

struct DeliveryState {
  TcpBacklogs held;
  UniqueFd link;  // invalid once the delivery is known to be over
  std::atomic<pid_t> pid = 0;
};

DeliveryState& TheDelivery() {
  static DeliveryState state;
  return state;
}

Status ForkDelivery(std::span<const HostPid> job) {
  DeliveryState& state = TheDelivery();
  SSI_ASSIGN(auto link, MakeSocketPair(SOCK_SEQPACKET));
  const pid_t pid = ::fork();
  if (pid < 0) {
    return FailErrno(errno, "fork");
  }
  if (pid == 0) {
    ::_exit(DeliveryProcess(std::move(link.second), state.held).Run(job) ? 0
                                                                         : 1);
  }
  link.second.Reset();
  SSI_ASSIGN(const auto attached, ReceiveDeliveryMessage(link.first));
  if (attached.message.value != 0) {
    return FailErrno(attached.message.value, "trace its sender");
  }
  state.pid = pid;
  state.link = std::move(link.first);
  return {};
}

Status TakeBacklogsBack(const UniqueFd& link) {
  // This fails if the delivery has finished; kDone is then queued.
  (void)DeliveryMessage{DeliveryKind::kSuspend}.SendTo(link);
  for (;;) {
    SSI_ASSIGN(auto reply, ReceiveDeliveryMessage(link));
    if (reply.message.kind == DeliveryKind::kDone) {
      return {};
    }
    TcpSocket socket(std::move(reply.fds.at(0)));
    SSI_ASSIGN(std::string data,
               ReadFile(FdPath(HostPid{::getpid()}, reply.fds.at(1).get()),
                        std::numeric_limits<std::uint32_t>::max()));
    const std::uint64_t inode = socket.Inode();
    HeldTcpBacklogs().emplace(
        inode, TcpBacklog{std::move(socket), std::move(data),
                          static_cast<TcpEnding>(reply.message.value)});
  }
}

void KillForLostData(HostPid root, const Error& error) {
  spdlog::error(
      "terminating the job: data on one of its TCP connections cannot be "
      "delivered ({}); restart it from its last checkpoint",
      error.message);
  for (const HostPid pid : TreeBelow(root)) {
    ::kill(Raw(pid), SIGKILL);
  }
}

}  // namespace

TcpBacklogs& HeldTcpBacklogs() {
  return TheDelivery().held;
}

std::vector<int> HeldTcpFds() {
  std::vector<int> fds;
  for (const auto& [inode, backlog] : HeldTcpBacklogs()) {
    fds.push_back(backlog.socket.fd());
  }
  return fds;
}

void StartTcpDelivery(HostPid root) {
  if (HeldTcpBacklogs().empty()) {
    return;
  }
  if (const Status started = ForkDelivery(TreeBelow(root)); !started) {
    KillForLostData(root, started.error());
  }
  HeldTcpBacklogs().clear();
}

void AwaitTcpDeliveryBriefly() {
  constexpr int kBrieflyMs = 100;
  if (const UniqueFd& link = TheDelivery().link; link.valid()) {
    pollfd done{link.get(), POLLIN, 0};
    ::poll(&done, 1, kBrieflyMs);
  }
}

bool SuspendTcpDelivery(HostPid root) {
  const UniqueFd link = std::exchange(TheDelivery().link, {});
  if (!link.valid()) {
    return false;
  }
  if (const Status taken = TakeBacklogsBack(link); !taken) {
    KillForLostData(root, taken.error());
  }
  return true;
}

bool IsStoppedTcpSender(HostPid thread) {
  UniqueFd& link = TheDelivery().link;
  if (!link.valid() ||
      !DeliveryMessage{DeliveryKind::kIsStopped, Raw(thread)}.SendTo(link)) {
    return false;
  }
  const auto reply = ReceiveDeliveryMessage(link);
  if (reply && reply->message.kind == DeliveryKind::kDone) {
    link.Reset();
  }
  return reply && reply->message.value != 0;
}

// The name tells it from a later process with the same pid.
bool IsTcpDelivery(HostPid process) {
  return Raw(process) != 0 && Raw(process) == TheDelivery().pid &&
         ReadThreadName(process).value_or("") == kDeliveryName;
}

}  // namespace ssi::checkpoint
