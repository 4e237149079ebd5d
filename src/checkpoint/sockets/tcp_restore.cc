#include "checkpoint/sockets/tcp_restore.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <span>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "base/files.h"
#include "checkpoint/sockets/connections.h"
#include "checkpoint/sockets/former_addresses.h"
#include "checkpoint/sockets/tcp_bytes.h"
#include "checkpoint/sockets/tcp_connect.h"
#include "checkpoint/sockets/tcp_save.h"
#include "checkpoint/sockets/tcp_socket.h"

namespace ssi::checkpoint {

namespace {

constexpr std::size_t kMaxTcpBytes = std::size_t{4} << 30;

// Frees the port of an end that was closed before the checkpoint could set
// SO_REUSEADDR on it. A port that any program has open is left alone.
void FreeOldPort(std::span<const TcpLine> lines, const TcpAddress& own,
                 const TcpAddress& peer) {
  const bool lingers = std::ranges::any_of(lines, [&](const TcpLine& line) {
    return line.own == own && line.peer == peer &&
           (line.state == TCP_TIME_WAIT || line.state == TCP_FIN_WAIT2);
  });
  const bool is_open = std::ranges::any_of(lines, [&](const TcpLine& line) {
    return line.own.port == own.port && line.inode != 0;
  });
  if (lingers && !is_open) {
    EndTimeWait(own, peer);
  }
}

// A socket of the job, or a temporary one that replaces a closed peer.
struct RestoredEnd {
  TcpSocket socket;
  const TcpEnd* saved;
  std::string_view unread;
  ScopedNonBlocking now;

  RestoredEnd(TcpSocket its, const TcpEnd& end, std::string_view bytes)
      : socket(std::move(its)), saved(&end), unread(bytes), now(socket) {}
  [[nodiscard]] bool IsOfJob() const { return saved->pid() != 0; }
};

struct RestoredPair {
  TcpConnection::Kind kind;
  RestoredEnd server;
  RestoredEnd client;
};

void SetOptions(const RestoredEnd& end) {
  for (const auto& option : end.saved->options()) {
    const SocketOption which{option.level(), option.name()};
    if (end.socket.Get(which) != option.value()) {
      end.socket.Set(which, option.value());
    }
  }
  end.socket.SetCongestion(end.saved->congestion());
}

// A temporary socket ends as the original peer did, with RST or FIN.
TcpEnding EndingOf(const RestoredEnd& end, TcpConnection::Kind kind) {
  if (kind == TcpConnection::RESET) {
    return end.IsOfJob() ? TcpEnding::kNone : TcpEnding::kReset;
  }
  return end.IsOfJob() && !end.saved->sends_no_more() ? TcpEnding::kNone
                                                      : TcpEnding::kShutdown;
}

Status Connect(const RestoredPair& pair) {
  SSI_TRY(SimultaneousOpen(pair.server.socket, pair.client.socket));
  // The end that closes first is left with TIME_WAIT.
  const RestoredEnd& first = pair.client.IsOfJob() ? pair.server : pair.client;
  const RestoredEnd& second = pair.client.IsOfJob() ? pair.client : pair.server;
  SSI_TRY(ResendData(second.socket, first.socket, second.unread,
                     EndingOf(first, pair.kind)));
  SSI_TRY(ResendData(first.socket, second.socket, first.unread,
                     EndingOf(second, pair.kind)));
  for (const RestoredEnd* end : {&first, &second}) {
    if (end->IsOfJob()) {
      SetOptions(*end);
    }
  }
  return {};
}

class TcpRestorer {
 public:
  explicit TcpRestorer(const std::string& bytes) : left_(bytes) {}
  Status All(const Manifest& manifest);

 private:
  Status TakeListeners(const Manifest& manifest);
  Status Take(const TcpConnection& connection);
  [[nodiscard]] Status Bind(const RestoredPair& pair) const;
  Status Offer(TcpConnection connection);
  std::string_view TakeBytes(std::uint64_t size);
  // Whether another socket on this machine has this address pair.
  [[nodiscard]] bool IsThere(const TcpAddress& own,
                             const TcpAddress& peer) const;
  [[nodiscard]] bool ListensAt(std::uint32_t port) const;
  // Returns the length of the job's accept queues on `port`.
  [[nodiscard]] unsigned WaitingAt(std::uint32_t port) const;

  std::string_view left_;       // remaining saved data, in manifest order
  std::vector<TcpLine> lines_;  // the sockets on this machine
  // The job's listeners.
  std::vector<std::pair<const TcpListener*, TcpSocket>> listeners_;
  std::vector<RestoredPair> pairs_;
};

Status TcpRestorer::All(const Manifest& manifest) {
  lines_ = ReadTcp(HostPid{::getpid()});
  SSI_TRY(TakeListeners(manifest));
  for (const auto& connection : manifest.connections()) {
    if (connection.kind() != TcpConnection::NOT_ACCEPTED) {
      SSI_TRY(Take(connection));
    }
  }
  // Bind all sockets before connecting any, so that none takes another's port.
  for (const auto& pair : pairs_) {
    SSI_TRY(Bind(pair));
  }
  for (const auto& pair : pairs_) {
    SSI_TRY(Connect(pair));
  }
  for (const auto& connection : manifest.connections()) {
    if (connection.kind() == TcpConnection::NOT_ACCEPTED) {
      SSI_TRY(Offer(connection));
    }
  }
  for (const auto& [saved, listener] : listeners_) {
    listener.Prefer(std::nullopt);
    listener.Set(kReusePort, saved->reuses_port() ? 1 : 0);
  }
  return {};
}

// Sets SO_REUSEPORT, so that the sockets bound next can share the listeners'
// ports. In a migration the source copy of the job may still be listening on
// this machine. Connections are steered away from it, or it would have them
// twice if it resumed after all.
Status TcpRestorer::TakeListeners(const Manifest& manifest) {
  for (const auto& saved : manifest.listeners()) {
    SSI_ASSIGN(TcpSocket listener,
               TcpSocket::Take(HostPid{saved.pid()}, saved.fd()));
    listener.Set(kReusePort, 1);
    const auto all = std::ranges::count_if(lines_, [&](const TcpLine& line) {
      return line.state == TCP_LISTEN && line.own == AddressOf(saved);
    });
    if (all > 1) {
      listener.Prefer(static_cast<unsigned>(all - 1));
    }
    listeners_.emplace_back(&saved, std::move(listener));
  }
  return {};
}

bool TcpRestorer::IsThere(const TcpAddress& own, const TcpAddress& peer) const {
  return std::ranges::any_of(lines_, [&](const TcpLine& line) {
    return line.inode != 0 && line.own == own && line.peer == peer;
  });
}

bool TcpRestorer::ListensAt(std::uint32_t port) const {
  return std::ranges::any_of(listeners_, [port](const auto& listener) {
    return listener.first->port() == port;
  });
}

unsigned TcpRestorer::WaitingAt(std::uint32_t port) const {
  unsigned waiting = 0;
  for (const auto& [saved, listener] : listeners_) {
    waiting += saved->port() == port ? listener.AcceptQueueLength() : 0;
  }
  return waiting;
}

std::string_view TcpRestorer::TakeBytes(std::uint64_t size) {
  const std::string_view bytes = left_.substr(0, size);
  left_.remove_prefix(bytes.size());
  return bytes;
}

Status TcpRestorer::Take(const TcpConnection& connection) {
  SSI_ASSIGN(TcpSocket one, TcpSocket::Take(HostPid{connection.one().pid()},
                                            connection.one().fd()));
  const bool is_whole = connection.kind() == TcpConnection::BOTH;
  SSI_ASSIGN(TcpSocket other,
             is_whole ? TcpSocket::Take(HostPid{connection.other().pid()},
                                        connection.other().fd())
                      : TcpSocket::Make(one.IsIpv4()));
  const std::string_view to_one = TakeBytes(connection.one().unread());
  const std::string_view to_other = TakeBytes(connection.other().unread());
  RestoredEnd first(std::move(one), connection.one(), to_one);
  RestoredEnd second(std::move(other), connection.other(), to_other);
  if (ListensAt(connection.one().port())) {
    pairs_.push_back({connection.kind(), std::move(first), std::move(second)});
  } else {
    pairs_.push_back({connection.kind(), std::move(second), std::move(first)});
  }
  return {};
}

// The client gets another port if the source copy of the job still has this
// connection on this machine. The same applies if the job listens on the
// client's port, where the handshake would be taken for a new connection.
Status TcpRestorer::Bind(const RestoredPair& pair) const {
  const TcpAddress server = AddressOf(*pair.server.saved);
  const TcpAddress client = AddressOf(*pair.client.saved);
  FreeOldPort(lines_, server, client);
  FreeOldPort(lines_, client, server);
  pair.server.socket.Set(kReusePort, 1);
  pair.client.socket.Set(kReusePort, 1);
  SSI_TRY(BindAgain(pair.server.socket, server, true));
  return BindAgain(pair.client.socket, client,
                   !IsThere(client, server) && !ListensAt(client.port));
}

// If another program listens on the port too, either one may get the
// connection.
Status TcpRestorer::Offer(TcpConnection connection) {
  const TcpAddress former = AddressOf(connection.other());
  SetAddress(FormerAddresses::OfJob().Redirect(former).value_or(former),
             *connection.mutable_other());
  const std::uint32_t port = connection.other().port();
  const unsigned before = WaitingAt(port);
  SSI_TRY(ConnectToListener(
      connection, TakeBytes(connection.one().unread()),
      !IsThere(AddressOf(connection.one()), AddressOf(connection.other()))));
  return WaitingAt(port) > before
             ? Status()
             : Fail(ErrorCode::kRetry,
                    "another program is also listening on port {}", port);
}

}  // namespace

Status RestoreConnections(const Manifest& manifest, const std::string& images) {
  SSI_TRY(FormerAddresses::OfJob().Load(manifest));
  if (manifest.connections().empty() && manifest.listeners().empty()) {
    return {};
  }
  const std::string file = images + "/" + kTcpBytesName;
  std::string bytes;
  if (::access(file.c_str(), F_OK) == 0) {
    SSI_ASSIGN(bytes, ReadFile(file, kMaxTcpBytes));
  }
  return TcpRestorer(bytes).All(manifest);
}

}  // namespace ssi::checkpoint
