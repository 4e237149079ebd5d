#include "tasks/host/port_server.h"

#include <algorithm>
#include <ranges>

#include <fmt/ranges.h>

#include "base/fd_reserve.h"

namespace ssi::tasks {

void PortServer::Accept(UniqueFd socket, const proto::TlsContext& tls,
                        Nanos silence) {
  constexpr std::size_t kMaxCandidates = 8;
  if (candidates_.size() >= kMaxCandidates) {
    return;
  }
  const auto candidate = candidates_.emplace(candidates_.end());
  const auto replace = [this](std::unique_ptr<Tunnel> tunnel) {
    tunnel_ = std::move(tunnel);
    port_ = 0;
    served_.clear();
    connections_.clear();
  };
  const auto is_open = std::make_shared<bool>(false);
  Tunnel::Hooks hooks;
  hooks.on_open = [this, candidate, replace, is_open] {
    *is_open = true;
    replace(std::move(*candidate));
    candidates_.erase(candidate);
  };
  hooks.on_note = std::bind_front(&PortServer::OnNote, this);
  hooks.on_closed = std::bind_front(&PortServer::OnClosed, this);
  hooks.is_cut = [this](std::uint64_t connection) {
    const auto task = tasks_.find(connections_.at(connection).task);
    return task != tasks_.end() && task->second->IsBeingStopped();
  };
  hooks.on_lost = [this, candidate, replace, is_open] {
    if (*is_open) {
      replace(nullptr);
    } else {
      candidates_.erase(candidate);
    }
  };
  *candidate = std::make_unique<Tunnel>(context_.loop, std::move(socket), tls,
                                        proto::TlsRole::kServer, silence,
                                        std::move(hooks));
}

// ---- connections ------------------------------------------------------------

void PortServer::OnNote(const TunnelNote& note) {
  if (note.kind == TunnelNote::Kind::kWatch) {
    port_ = static_cast<std::uint16_t>(note.subject);
    idle_ = Nanos(note.value);
    OnChange();
  } else if (note.kind == TunnelNote::Kind::kOpen) {
    Open(note.subject, note.value);
  }
}

const TaskListener* PortServer::ListenerOf(std::uint64_t task) const {
  const auto served = served_.find(task);
  if (served == served_.end() || tasks_.at(task)->IsBeingStopped()) {
    return nullptr;
  }
  const auto& listener = served->second.listener;
  return listener && listener->IsStillOpen() ? &*listener : nullptr;
}

void PortServer::Open(std::uint64_t connection, std::uint64_t task) {
  constexpr std::size_t kFewConnections = 64;
  if (connections_.size() == kFewConnections) {
    RaiseFileLimit();  // only now, since new tasks inherit it
  }
  const TaskListener* listener = ListenerOf(task);
  if (listener == nullptr ||
      (connections_.size() >= kFewConnections && !CheckDescriptorHeadroom())) {
    Refuse(connection, task);
    return;
  }
  ++served_.at(task).connections;
  // While the task's accept queue is full, the kernel keeps trying.
  connections_[connection] = {
      task, std::make_unique<proto::Connector>(
                context_.loop, listener->address,
                std::bind_front(&PortServer::OnConnected, this, connection),
                std::chrono::minutes(1))};
}

void PortServer::OnConnected(std::uint64_t connection,
                             Result<UniqueFd> socket) {
  const std::uint64_t task = connections_.at(connection).task;
  connections_.at(connection).connector.reset();
  if (socket && ListenerOf(task) != nullptr) {
    tunnel_->Send({TunnelNote::Kind::kOpened, connection, task});
    tunnel_->Carry(connection, *std::move(socket));
  } else {
    OnClosed(connection);
    Refuse(connection, task);
  }
}

void PortServer::Refuse(std::uint64_t connection, std::uint64_t task) {
  tunnel_->Send({TunnelNote::Kind::kRefused, connection, task});
  if (const auto served = served_.find(task); served != served_.end()) {
    served->second.listener.reset();
    OnChange();
  }
}

void PortServer::OnClosed(std::uint64_t connection) {
  const std::uint64_t task = connections_.extract(connection).mapped().task;
  if (const auto served = served_.find(task);
      served != served_.end() && served->second.connections > 0) {
    --served->second.connections;
    NoteUse(task);
  }
}

// What a task has sent before its own exit is still delivered.
void PortServer::OnOver(const TaskEvent& end) {
  const std::uint64_t task = end.id().task();
  served_.erase(task);
  for (auto at = connections_.begin(); at != connections_.end();) {
    const auto& [id, connection] = *at++;
    if (connection.task == task && connection.connector) {
      Refuse(id, task);
      OnClosed(id);
    } else if (connection.task == task && end.kind() != TaskEvent::EXITED) {
      tunnel_->Reset(id);
    }
  }
}

// ---- watching the tasks -----------------------------------------------------

void PortServer::OnChange() {
  if (port_ != 0) {
    changed_at_ = clock_.Monotonic();
    timer_.Start(std::chrono::milliseconds(10), [this] { Poll(); });
  }
}

void PortServer::NoteUse(std::uint64_t task) {
  if (const auto served = served_.find(task); served != served_.end()) {
    served->second.used_at = clock_.Monotonic();
  }
}

void PortServer::Poll() {
  using namespace std::chrono_literals;
  if (port_ == 0) {
    return;
  }
  Nanos pause = idle_ > 0s ? std::clamp<Nanos>(idle_ / 4, 250ms, 1min) : 1min;
  for (const auto& [id, task] : tasks_) {
    if (task->IsRunning() && !task->IsBeingStopped()) {
      FindListener(id, *task, served_[id]);
      CheckIdle(id, *task, served_[id]);
    }
    if (ListenerOf(id) == nullptr) {
      pause = std::clamp<Nanos>((clock_.Monotonic() - changed_at_) / 10, 20ms,
                                std::min<Nanos>(pause, 1s));
    }
  }
  timer_.Start(pause, [this] { Poll(); });
}

void PortServer::FindListener(std::uint64_t id, const HostedTask& task,
                              Served& served) {
  constexpr Nanos kTimeToListen = std::chrono::seconds(30);
  if (ListenerOf(id) != nullptr) {
    return;
  }
  const auto listeners = ListenersOf(task.Tree());
  const auto found =
      listeners.find(listeners.contains(task.port()) ? task.port() : port_);
  if (found != listeners.end()) {
    served.listener = found->second;
    served.was_reported = true;
    tunnel_->Send({TunnelNote::Kind::kListening, 0, id});
  } else if (task.Age() > kTimeToListen &&
             !std::exchange(served.was_reported, true)) {
    context_.Notify(
        TaskNotice::WARNING, id,
        fmt::format(
            "it does not listen on port {}{}, so connections wait; if "
            "that port may be taken on its node, give it $SSI_PORT",
            port_,
            listeners.empty()
                ? ""
                : fmt::format(" but on {}",
                              fmt::join(std::views::keys(listeners), ", "))));
  }
}

// Servers use a little CPU time for their timers.
void PortServer::CheckIdle(std::uint64_t id, const HostedTask& task,
                           Served& served) {
  constexpr double kIdleShare = 0.02;
  constexpr double kTwoClockTicks = 0.025;
  const Nanos now = clock_.Monotonic();
  if (idle_ == Nanos(0) || !context_.can_save ||
      now - served.sampled_at <
          std::min<Nanos>(idle_ / 4, std::chrono::minutes(1))) {
    return;
  }
  const double cpu_seconds = task.Usage().cpu_seconds();
  const double used =
      cpu_seconds - std::exchange(served.cpu_seconds, cpu_seconds);
  const Nanos period = now - std::exchange(served.sampled_at, now);
  if (served.connections > 0 || !served.listener ||
      used > std::max(kIdleShare * InSeconds(period), kTwoClockTicks)) {
    served.used_at = now;
  } else if (now - served.used_at >= idle_) {
    served.used_at = now;
    tunnel_->Send({TunnelNote::Kind::kIdle, 0, id});
  }
}

}  // namespace ssi::tasks
