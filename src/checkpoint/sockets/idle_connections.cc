#include "checkpoint/sockets/idle_connections.h"

#include <algorithm>
#include <cerrno>
#include <ctime>
#include <optional>
#include <ranges>
#include <thread>

#include "checkpoint/obstacles.h"
#include "checkpoint/processes/process_tree.h"
#include "checkpoint/sockets/outgoing_connections.h"
#include "checkpoint/sockets/tcp_activity.h"
#include "process/procfs/threads.h"
#include "process/tracing/shared_tracer.h"

namespace ssi::checkpoint {

namespace {

bool IsInUse(const OutgoingConnection& connection) {
  return connection.is_awaited || !IsAtRest(connection.line);
}

std::unexpected<Error> ErrorInUse(const OutgoingConnection& connection,
                                  ErrorCode code, int sys_errno = 0) {
  const HostPid pid = connection.holders.front();
  return std::unexpected(Error{
      code,
      fmt::format("process {} ({}) {}", Raw(pid),
                  ReadThreadName(pid).value_or("?"),
                  DescribeOutgoingConnection(InWords(connection.line.peer))),
      sys_errno});
}

Nanos CpuTimeOfHolders(const OutgoingConnection& connection) {
  Nanos sum{};
  for (const HostPid pid : connection.holders) {
    clockid_t clock = 0;
    timespec time{};
    if (::clock_getcpuclockid(Raw(pid), &clock) == 0 &&
        ::clock_gettime(clock, &time) == 0) {
      sum += std::chrono::seconds(time.tv_sec) + Nanos(time.tv_nsec);
    }
  }
  return sum;
}

void PauseBetweenLooks() {
  PollSharedTracer();
  std::this_thread::sleep_for(std::chrono::milliseconds(2));
}

}  // namespace

Status CheckNoConnectionStaysInUse(std::span<const HostPid> processes) {
  constexpr int kLooks = 20;
  for (int look = 1;; ++look, PauseBetweenLooks()) {
    const auto all = FindOutgoingConnections(processes);
    const auto used = std::ranges::find_if(
        all, [](const auto& entry) { return IsInUse(entry.second); });
    if (used == all.end()) {
      return {};
    }
    if (look == kLooks) {
      return ErrorInUse(used->second, ErrorCode::kUnsupported);
    }
  }
}

Status IdleConnections::Await(HostPid root, Nanos patience) {
  // A client computes between the steps of a TLS handshake.
  constexpr Nanos kShortestAge = std::chrono::milliseconds(500);
  // A process between two reads does not wait either, and may lose its CPU
  // there. So it must sleep, or compute for this long.
  constexpr Nanos kOtherWork = std::chrono::milliseconds(2);
  const SystemClock clock;
  const Nanos end = clock.Monotonic() + patience;
  std::map<std::uint64_t, Nanos> cpu_time_when_unused;
  for (;; PauseBetweenLooks()) {
    const auto all = FindOutgoingConnections(TreeBelow(root));
    const Nanos now = clock.Monotonic();
    std::erase_if(first_seen_, [&all](const auto& entry) {
      return !all.contains(entry.first);
    });
    const OutgoingConnection* busy = nullptr;
    for (const auto& [inode, connection] : all) {
      const Nanos age = now - first_seen_.try_emplace(inode, now).first->second;
      if (IsInUse(connection)) {
        cpu_time_when_unused.erase(inode);
        busy = &connection;
        continue;
      }
      const Nanos cpu_time = CpuTimeOfHolders(connection);
      const auto [then, is_first] =
          cpu_time_when_unused.try_emplace(inode, cpu_time);
      const bool has_moved_on =
          !is_first && (!connection.has_running_holder ||
                        cpu_time - then->second >= kOtherWork);
      if (busy == nullptr && (age < kShortestAge || !has_moved_on)) {
        busy = &connection;
      }
    }
    if (busy == nullptr) {
      return {};
    }
    if (now > end) {
      return ErrorInUse(*busy, ErrorCode::kUnsupported);
    }
  }
}

Result<std::set<std::uint64_t>> IdleConnections::Confirm(
    std::span<const HostPid> processes) const {
  const auto all = FindOutgoingConnections(processes);
  for (const auto& [inode, connection] : all) {
    if (!first_seen_.contains(inode) || IsInUse(connection)) {
      return ErrorInUse(connection, ErrorCode::kRetry, EDEADLK);
    }
  }
  return all | std::views::keys | std::ranges::to<std::set>();
}

}  // namespace ssi::checkpoint
