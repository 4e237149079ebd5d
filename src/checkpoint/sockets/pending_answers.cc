#include "checkpoint/sockets/pending_answers.h"

#include <netinet/tcp.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <thread>

#include "checkpoint/processes/process_facts.h"
#include "checkpoint/sockets/connections.h"
#include "checkpoint/sockets/tcp_socket.h"
#include "process/procfs/thread_call.h"
#include "process/procfs/threads.h"

namespace ssi::checkpoint {

namespace {

struct OutgoingSocket {
  TcpSocket socket;
  bool is_reading = false;
};

bool MayWaitFor(HostPid thread, int fd) {
  constexpr std::array<std::uint64_t, 4> kReads = {SYS_read, SYS_readv,
                                                   SYS_recvfrom, SYS_recvmsg};
  // poll(2) goes on as restart_syscall(2) after an earlier checkpoint.
  constexpr std::array<std::uint64_t, 7> kPolls = {
      SYS_poll,       SYS_ppoll,       SYS_select,         SYS_pselect6,
      SYS_epoll_wait, SYS_epoll_pwait, SYS_restart_syscall};
  const ThreadCall call = ReadThreadCall(thread).value_or(ThreadCall());
  return call.number && (std::ranges::contains(kPolls, *call.number) ||
                         (std::ranges::contains(kReads, *call.number) &&
                          static_cast<int>(call.args[0]) == fd));
}

// By inode. Those that cannot be read are left to the checkpoint to report.
std::map<std::uint64_t, OutgoingSocket> OutgoingSocketsOf(
    std::span<const HostPid> processes) {
  constexpr Nanos kTimeToRead = std::chrono::milliseconds(100);
  std::map<std::uint64_t, OutgoingSocket> sockets;
  std::set<std::uint64_t> inodes;
  for (const HostPid pid : processes) {
    const auto threads = ThreadsOf(pid).value_or(std::vector<HostPid>());
    for (const auto& file :
         ReadOpenFiles(pid).value_or(std::vector<OpenFile>())) {
      if (!S_ISSOCK(file.mode)) {
        continue;
      }
      if (auto socket = TcpSocket::Take(pid, file.fd);
          socket && socket->IsTcp()) {
        inodes.insert(file.inode);
        // It may have been stopped between its request and its read.
        const bool has_just_sent = socket->SinceSent() < kTimeToRead;
        sockets.try_emplace(file.inode, OutgoingSocket{*std::move(socket)})
            .first->second.is_reading |=
            has_just_sent ||
            std::ranges::any_of(threads, [&file](HostPid thread) {
              return MayWaitFor(thread, file.fd);
            });
      }
    }
  }
  if (!sockets.empty()) {
    const auto peers = FindTcpPeers(ReadTcp(processes.front()), inodes);
    std::erase_if(sockets, [&peers](const auto& entry) {
      const auto peer = peers.find(entry.first);
      return peer == peers.end() ||
             peer->second.kind != TcpPeer::Kind::kOutside;
    });
  }
  return sockets;
}

}  // namespace

bool AwaitsAnswer(const ClientState& client) {
  constexpr Nanos kPauseInAnswer = std::chrono::milliseconds(500);
  constexpr Nanos kRecently = std::chrono::minutes(1);
  if (client.has_unread) {
    return client.since_received < kPauseInAnswer;
  }
  // The order of the last bytes proves little: TLS sends its tickets after the
  // request, and an answer may come in parts.
  return client.is_reading && (client.since_sent < client.since_received ||
                               client.since_received < kRecently);
}

std::vector<std::string> AwaitAnswers(std::span<const HostPid> stopped,
                                      Nanos limit) {
  constexpr std::chrono::milliseconds kPause{20};
  const SystemClock clock;
  const Nanos end = clock.Monotonic() + limit;
  const auto sockets = OutgoingSocketsOf(stopped);
  for (;; std::this_thread::sleep_for(kPause)) {
    std::vector<std::string> peers;
    for (const auto& [inode, client] : sockets) {
      const TcpSocket& socket = client.socket;
      if (socket.State() == TCP_ESTABLISHED &&
          AwaitsAnswer({socket.SinceSent(), socket.SinceReceived(),
                        socket.Unread() > 0, client.is_reading})) {
        peers.push_back(InWords(socket.Peer()));
      }
    }
    if (peers.empty() || clock.Monotonic() >= end) {
      return peers;
    }
  }
}

}  // namespace ssi::checkpoint
