#include "checkpoint/sockets/tcp_connect.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <cerrno>
#include <chrono>
#include <thread>
#include <utility>

#include "checkpoint/sockets/tcp_bytes.h"

namespace ssi::checkpoint {

namespace {

using namespace std::chrono_literals;

constexpr auto kStatePollInterval = 1ms;
constexpr auto kHandshakeTimeout = 300ms;
constexpr int kTries = 5;

bool AwaitConnected(const TcpSocket& socket) {
  const auto end = std::chrono::steady_clock::now() + kHandshakeTimeout;
  while (socket.State() != TCP_ESTABLISHED) {
    if (std::chrono::steady_clock::now() > end) {
      return false;
    }
    std::this_thread::sleep_for(kStatePollInterval);
  }
  return true;
}

// The socket options for the minimum accepted TTL and for the outgoing TTL.
struct TtlOptions {
  SocketOption least;
  SocketOption sent;
};

TtlOptions TtlOptionsOf(const TcpAddress& address) {
  return address.IsIpv4()
             ? TtlOptions{{IPPROTO_IP, IP_MINTTL}, {IPPROTO_IP, IP_TTL}}
             : TtlOptions{{IPPROTO_IPV6, IPV6_MINHOPCOUNT},
                          {IPPROTO_IPV6, IPV6_UNICAST_HOPS}};
}

}  // namespace

ScopedNonBlocking::ScopedNonBlocking(const TcpSocket& socket)
    : fd_(socket.fd()), flags_(::fcntl(fd_, F_GETFL)) {
  ::fcntl(fd_, F_SETFL, flags_ | O_NONBLOCK);
}

ScopedNonBlocking::~ScopedNonBlocking() {
  if (fd_ >= 0) {
    ::fcntl(fd_, F_SETFL, flags_);
  }
}

ScopedNonBlocking::ScopedNonBlocking(ScopedNonBlocking&& other) noexcept
    : fd_(std::exchange(other.fd_, -1)), flags_(other.flags_) {}

Status BindAgain(const TcpSocket& socket, const TcpAddress& address,
                 bool keeps_port) {
  socket.Disconnect();
  socket.Set(kReuseAddress, 1);
  Status bound;
  for (TcpAddress at : {address, address.OnLoopback()}) {
    if (keeps_port) {
      bound = socket.Bind(at);
    }
    if (!keeps_port || !bound) {
      at.port = 0;
      bound = socket.Bind(at);
    }
    if (bound) {
      return bound;
    }
  }
  return bound;
}

// A SYN from the old peer is answered with the old connection's ACK. The kernel
// replies to that with RST, which ends TIME_WAIT (RFC 1337).
void EndTimeWait(const TcpAddress& address, const TcpAddress& peer) {
  auto bound_to = [](const TcpAddress& at) -> Result<TcpSocket> {
    SSI_ASSIGN(TcpSocket socket, TcpSocket::Make(at.IsIpv4()));
    socket.Set(kReuseAddress, 1);
    socket.Set(kReusePort, 1);
    SSI_TRY(socket.Bind(at));
    return socket;
  };
  if (bound_to(address)) {
    return;
  }
  const auto old_peer = bound_to(peer);
  if (!old_peer || old_peer->Connect(address) != EINPROGRESS) {
    return;
  }
  const auto end = std::chrono::steady_clock::now() + kHandshakeTimeout;
  while (!bound_to(address) && std::chrono::steady_clock::now() < end) {
    std::this_thread::sleep_for(kStatePollInterval);
  }
}

// The server connects first. The client's port has no listener, so the kernel
// replies with RST, but the server requires a TTL of 255, drops the RST and
// stays in SYN_SENT. The client's SYN has that TTL, and matches the waiting
// socket rather than the listener on that port.
Status SimultaneousOpen(const TcpSocket& server, const TcpSocket& client) {
  constexpr int kHighest = 255;
  const TcpAddress to_client = client.BoundAddress();
  const TcpAddress to_server = server.BoundAddress();
  const TtlOptions hops = TtlOptionsOf(to_server);
  const int sent = client.Get(hops.sent);
  server.Set(hops.least, kHighest);
  client.Set(hops.sent, kHighest);
  int refused = 0;
  bool met = false;
  for (int i = 0; i < kTries && !met; ++i) {
    if (i > 0) {
      std::this_thread::sleep_for(kHandshakeTimeout);
      server.Disconnect();
      client.Disconnect();
    }
    refused = server.Connect(to_client);
    if (refused == EINPROGRESS) {
      refused = client.Connect(to_server);
    }
    met = (refused == 0 || refused == EINPROGRESS) && AwaitConnected(client) &&
          AwaitConnected(server);
  }
  server.Set(hops.least, 0);
  client.Set(hops.sent, sent);
  if (!met) {
    return FailErrno(refused, "reconnect {} with {}", InWords(to_client),
                     InWords(to_server));
  }
  // A second connect(2) marks each socket as connected.
  (void)server.Connect(to_client);
  (void)client.Connect(to_server);
  return {};
}

Status ConnectToListener(const TcpConnection& saved, std::string_view data,
                         bool keeps_port) {
  const TcpEnd& one = saved.one();
  const TcpAddress listener = AddressOf(saved.other());
  SSI_ASSIGN(TcpSocket client,
             one.pid() == 0 ? TcpSocket::Make(listener.IsIpv4())
                            : TcpSocket::Take(HostPid{one.pid()}, one.fd()));
  const ScopedNonBlocking now(client);
  SSI_TRY(BindAgain(client, AddressOf(one), keeps_port));
  const int refused = client.Connect(listener);
  if (refused == EADDRNOTAVAIL && keeps_port) {
    // The old connection lingers on this machine, with the same four-tuple.
    return ConnectToListener(saved, data, false);
  }
  if ((refused != 0 && refused != EINPROGRESS) || !AwaitConnected(client)) {
    return FailErrno(refused, "reconnect to {}", InWords(listener));
  }
  (void)client.Connect(listener);
  return ResendData(
      client, client, data,
      one.sends_no_more() ? TcpEnding::kShutdown : TcpEnding::kNone);
}

}  // namespace ssi::checkpoint
