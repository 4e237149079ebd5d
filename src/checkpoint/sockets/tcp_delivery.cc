#include "checkpoint/sockets/tcp_delivery.h"

#include <signal.h>
#include <sys/epoll.h>

#include <chrono>
#include <memory>
#include <thread>
#include <utility>

#include <spdlog/spdlog.h>

#include "checkpoint/processes/process_tree.h"
#include "checkpoint/sockets/tcp_senders.h"
#include "process/tracing/shared_tracer.h"

namespace ssi::checkpoint {

namespace {

// Acknowledgements, send timeouts and closed sockets cause no event.
constexpr std::chrono::milliseconds kDeliveryTick{50};
// Waits outside the event loop poll, which leaves SIGCHLD pending for it.
constexpr std::chrono::microseconds kDeliveryPollInterval{20};

// Lasts from the resumption of the job until no sender is traced.
class TcpDelivery {
 public:
  explicit TcpDelivery(TcpBacklogs backlogs)
      : backlogs_(std::move(backlogs)), senders_(backlogs_) {}

  void Watch(Loop& loop);
  // Returns false once it is over.
  bool Serve();
  TcpBacklogs TakeBacklogs() { return std::exchange(backlogs_, {}); }
  [[nodiscard]] const TcpBacklogs& backlogs() const { return backlogs_; }
  TcpSenders& senders() { return senders_; }

 private:
  void ScheduleTick();
  void DiscardUnwantedInput();

  TcpBacklogs backlogs_;
  TcpSenders senders_;
  UniqueFd writable_;  // an epoll set of the sockets
  std::unique_ptr<ReadWatch> watch_;
  std::unique_ptr<Timer> tick_;
};

// If epoll fails, the tick alone delivers the data.
void TcpDelivery::Watch(Loop& loop) {
  tick_ = std::make_unique<Timer>(loop);
  ScheduleTick();
  writable_.Reset(::epoll_create1(EPOLL_CLOEXEC));
  if (!writable_.valid()) {
    return;
  }
  for (const auto& [inode, backlog] : backlogs_) {
    epoll_event event{EPOLLOUT | EPOLLET, {}};
    ::epoll_ctl(writable_.get(), EPOLL_CTL_ADD, backlog.socket.fd(), &event);
  }
  watch_ = std::make_unique<ReadWatch>(loop, writable_.get(), [this] {
    epoll_event unused{};
    while (::epoll_wait(writable_.get(), &unused, 1, 0) > 0) {
    }
    ServeTcpDelivery();
  });
}

bool TcpDelivery::Serve() {
  for (auto at = backlogs_.begin(); at != backlogs_.end();) {
    if (at->second.Flush()) {
      // Closing would not remove it, since the job has it open too.
      ::epoll_ctl(writable_.get(), EPOLL_CTL_DEL, at->second.socket.fd(),
                  nullptr);
      at = backlogs_.erase(at);
    } else {
      ++at;
    }
  }
  if (backlogs_.empty()) {
    senders_.BeginDetach();
  }
  senders_.Poll();
  return !senders_.AreDetached();
}

void TcpDelivery::ScheduleTick() {
  tick_->Start(kDeliveryTick, [this] {
    if (ServeTcpDelivery()) {  // or else this object is gone
      DiscardUnwantedInput();
      ScheduleTick();
    }
  });
}

// Nobody reads a socket that the job has closed, so its peer would block
// forever.
void TcpDelivery::DiscardUnwantedInput() {
  for (const auto& [inode, backlog] : backlogs_) {
    const std::size_t unread = backlog.socket.Unread();
    if (unread == 0 || senders_.HaveOpen(inode)) {
      continue;
    }
    // Bounded, so that a busy peer does not starve the event loop.
    for (std::size_t total = 0, size = 1; total < unread && size > 0;
         total += size) {
      size = backlog.socket.Receive().size();
    }
  }
}

struct DeliveryState {
  TcpBacklogs held;
  Loop* loop = nullptr;
  std::unique_ptr<TcpDelivery> running;
};

// Never destroyed: the loop is gone by the time the process exits.
DeliveryState& TheDelivery() {
  static auto* const state = new DeliveryState;
  return *state;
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
  const auto& running = TheDelivery().running;
  std::vector<int> fds;
  for (const auto& [inode, backlog] :
       running ? running->backlogs() : HeldTcpBacklogs()) {
    fds.push_back(backlog.socket.fd());
  }
  return fds;
}

void DeliverTcpOn(Loop& loop) {
  TheDelivery().loop = &loop;
}

void StartTcpDelivery(HostPid root) {
  auto& [held, loop, running] = TheDelivery();
  if (held.empty()) {
    return;
  }
  running = std::make_unique<TcpDelivery>(std::exchange(held, {}));
  if (const Status attached = running->senders().Attach(TreeBelow(root));
      !attached) {
    KillForLostData(root, attached.error());
    running->TakeBacklogs();
  }
  if (loop != nullptr) {
    running->Watch(*loop);
  }
}

bool ServeTcpDelivery() {
  auto& running = TheDelivery().running;
  if (running && !running->Serve()) {
    running.reset();
  }
  return running != nullptr;
}

void AwaitTcpDeliveryBriefly() {
  constexpr std::chrono::milliseconds kBriefly{100};
  const auto end = std::chrono::steady_clock::now() + kBriefly;
  while (ServeTcpDelivery() && std::chrono::steady_clock::now() < end) {
    PollSharedTracer();
    std::this_thread::sleep_for(kDeliveryPollInterval);
  }
}

bool SuspendTcpDelivery() {
  DeliveryState& state = TheDelivery();
  if (!state.running) {
    return false;
  }
  state.held = state.running->TakeBacklogs();
  while (ServeTcpDelivery()) {
    std::this_thread::sleep_for(kDeliveryPollInterval);
  }
  return true;
}

bool IsTcpSender(HostPid thread) {
  const auto& running = TheDelivery().running;
  return running && running->senders().Contains(thread);
}

bool IsStoppedTcpSender(HostPid thread) {
  const auto& running = TheDelivery().running;
  return running && running->senders().IsStopped(thread);
}

std::optional<int> TakeTcpSenderChange(HostPid process) {
  const auto& running = TheDelivery().running;
  return running ? running->senders().TakeChange(process) : std::nullopt;
}

}  // namespace ssi::checkpoint
