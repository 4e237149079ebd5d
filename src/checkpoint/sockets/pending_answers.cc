#include "checkpoint/sockets/pending_answers.h"

#include <netinet/tcp.h>

#include <thread>

#include "checkpoint/sockets/outgoing_connections.h"
#include "checkpoint/sockets/tcp_socket.h"

namespace ssi::checkpoint {

namespace {

struct OutgoingSocket {
  TcpSocket socket;
  bool is_reading = false;
};

// Those that cannot be read are left to the checkpoint to report.
std::vector<OutgoingSocket> OutgoingSocketsOf(
    std::span<const HostPid> processes) {
  constexpr Nanos kTimeToRead = std::chrono::milliseconds(100);
  std::vector<OutgoingSocket> sockets;
  for (const auto& [inode, one] : FindOutgoingConnections(processes)) {
    if (auto socket = TcpSocket::Take(one.holders.front(), one.fd)) {
      // It may have been stopped between its request and its read.
      const bool has_just_sent = socket->SinceSent() < kTimeToRead;
      sockets.emplace_back(*std::move(socket), one.is_awaited || has_just_sent);
    }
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
    for (const OutgoingSocket& client : sockets) {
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
