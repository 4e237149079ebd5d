#include "checkpoint/sockets/tcp_save.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <map>
#include <set>
#include <vector>

#include "checkpoint/obstacles.h"
#include "checkpoint/processes/process_facts.h"
#include "checkpoint/sockets/connections.h"
#include "checkpoint/sockets/former_addresses.h"
#include "checkpoint/sockets/lost_connections.h"
#include "checkpoint/sockets/tcp_activity.h"
#include "checkpoint/sockets/tcp_bytes.h"
#include "checkpoint/sockets/tcp_connect.h"
#include "checkpoint/sockets/tcp_delivery.h"
#include "checkpoint/sockets/tcp_socket.h"
#include "process/procfs/threads.h"

namespace ssi::checkpoint {

namespace {

constexpr std::array kKeptOptions = {
    SocketOption{IPPROTO_TCP, TCP_SYNCNT},
    SocketOption{IPPROTO_TCP, TCP_LINGER2},
    SocketOption{IPPROTO_TCP, TCP_USER_TIMEOUT},
    SocketOption{IPPROTO_TCP, TCP_NOTSENT_LOWAT},
    SocketOption{IPPROTO_IP, IP_MTU_DISCOVER},
    kReusePort,
};

struct HeldSocket {
  HostPid pid{};
  int fd = -1;
  TcpSocket socket;
};
using HeldSockets = std::map<std::uint64_t, HeldSocket>;  // by inode

Result<HeldSockets> TcpSocketsOf(std::span<const HostPid> processes) {
  HeldSockets found;
  std::set<std::uint64_t> seen;
  for (HostPid pid : processes) {
    SSI_ASSIGN(auto files, ReadOpenFiles(pid));
    for (const auto& file : files) {
      if (!S_ISSOCK(file.mode) || !seen.insert(file.inode).second) {
        continue;
      }
      SSI_ASSIGN(TcpSocket socket, TcpSocket::Take(pid, file.fd));
      if (socket.IsTcp()) {
        found.emplace(file.inode, HeldSocket{pid, file.fd, std::move(socket)});
      }
    }
  }
  return found;
}

// A socket that only its backlog keeps open would pass for an outside program.
Status CheckBacklogsAreOfJob(const HeldSockets& sockets) {
  for (const auto& [inode, backlog] : HeldTcpBacklogs()) {
    if (!sockets.contains(inode)) {
      return Fail(ErrorCode::kRetry,
                  "too much data is in flight to {} from a program that has "
                  "closed its connection",
                  InWords(backlog.socket.Peer()));
    }
  }
  return {};
}

std::string NameOf(HostPid pid) {
  return ReadThreadName(pid).value_or("");
}

TcpEnd& Describe(const HeldSocket& held, TcpEnd& end) {
  end.set_pid(Raw(held.pid));
  end.set_fd(held.fd);
  SetAddress(held.socket.BoundAddress(), end);
  end.set_sends_no_more(SendsNoMore(held.socket));
  for (const auto& option : kKeptOptions) {
    TcpOption& kept = *end.add_options();
    kept.set_level(option.level);
    kept.set_name(option.name);
    kept.set_value(held.socket.Get(option));
  }
  end.set_congestion(held.socket.Congestion());
  return end;
}

class Save {
 public:
  Save(const HeldSockets& sockets, const std::set<std::uint64_t>& idle,
       Manifest& manifest)
      : sockets_(sockets), idle_(idle), manifest_(manifest) {}

  Status All(HostPid root);
  [[nodiscard]] const std::string& bytes() const { return bytes_; }

 private:
  void Listener(const HeldSocket& held);
  Status Connected(std::uint64_t inode, const HeldSocket& held,
                   const TcpPeer& other);
  Status OfJob(const HeldSocket& one, const HeldSocket& other);
  Status Closed(std::uint64_t inode, const HeldSocket& held);
  Status Left(const HeldSocket& held, const TcpPeer* other);
  Status NotAccepted(const HeldSocket& listener);
  Status Accept(const HeldSocket& listener);
  void Add(std::string_view unread, TcpEnd& end);

  const HeldSockets& sockets_;
  const std::set<std::uint64_t>& idle_;
  Manifest& manifest_;
  std::string bytes_;
  std::set<std::uint16_t> served_ports_;  // with clients from outside
};

// Listeners come first: with SO_REUSEADDR they tolerate the other sockets.
Status Save::All(HostPid root) {
  std::set<std::uint64_t> inodes;
  for (const auto& [inode, held] : sockets_) {
    inodes.insert(inode);
    if (held.socket.State() == TCP_LISTEN) {
      Listener(held);
    }
  }
  const auto lines = ReadTcp(root);
  const auto other_ends = FindTcpPeers(lines, inodes);
  for (const auto& [inode, held] : sockets_) {
    if (held.socket.State() == TCP_LISTEN) {
      continue;
    }
    held.socket.Set(kReuseAddress, 1);
    const auto other = other_ends.find(inode);
    SSI_TRY(other == other_ends.end() ? Closed(inode, held)
                                      : Connected(inode, held, other->second));
  }
  for (const auto& [inode, queue] : FindQueues(lines, inodes)) {
    if (queue.of_job > 0 && queue.outside > 0) {
      return Fail(
          ErrorCode::kRetry,
          "clients outside of the job are also waiting to be accepted by {}",
          NameOf(sockets_.at(inode).pid));
    }
    if (queue.of_job > 0) {
      SSI_TRY(NotAccepted(sockets_.at(inode)));
    } else {
      served_ports_.insert(sockets_.at(inode).socket.BoundAddress().port);
    }
  }
  FormerAddresses::OfJob().Save(served_ports_, manifest_);
  return {};
}

Status Save::Connected(std::uint64_t inode, const HeldSocket& held,
                       const TcpPeer& other) {
  if ((held.socket.Events() & POLLPRI) != 0) {
    return Fail(ErrorCode::kRetry,
                "process {} ({}) has urgent data on a connection, which is not "
                "saved",
                Raw(held.pid), NameOf(held.pid));
  }
  switch (other.kind) {
    case TcpPeer::Kind::kOfJob:
      return inode < other.inode ? OfJob(held, sockets_.at(other.inode))
                                 : Status();  // once
    case TcpPeer::Kind::kNotAccepted:
      return {};  // saved with its listener
    case TcpPeer::Kind::kClient:
      served_ports_.insert(other.own.own.port);
      return Left(held, &other);
    case TcpPeer::Kind::kGone:
      return Left(held, &other);
    case TcpPeer::Kind::kOutside:
      break;
  }
  return manifest_.settings().reconnects() ||
                 (idle_.contains(inode) && IsAtRest(other.own))
             ? Left(held, &other)
             : Fail(ErrorCode::kRetry, "process {} ({}) {}", Raw(held.pid),
                    NameOf(held.pid),
                    DescribeOutgoingConnection(InWords(other.own.peer)));
}

void Save::Listener(const HeldSocket& held) {
  held.socket.Set(kReuseAddress, 1);
  TcpListener& listener = *manifest_.add_listeners();
  listener.set_pid(Raw(held.pid));
  listener.set_fd(held.fd);
  listener.set_inode(held.socket.Inode());
  SetAddress(held.socket.BoundAddress(), listener);
  listener.set_program(NameOf(held.pid));
  listener.set_reuses_port(held.socket.Get(kReusePort) != 0);
}

void Save::Add(std::string_view unread, TcpEnd& end) {
  end.set_unread(unread.size());
  bytes_ += unread;
}

Status Save::OfJob(const HeldSocket& one, const HeldSocket& other) {
  TcpConnection& saved = *manifest_.add_connections();
  TcpEnd& first = Describe(one, *saved.mutable_one());
  TcpEnd& second = Describe(other, *saved.mutable_other());
  SSI_ASSIGN(std::string to_one, PeekInFlightData(one.socket, other.socket));
  Add(to_one, first);
  SSI_ASSIGN(std::string to_other, PeekInFlightData(other.socket, one.socket));
  Add(to_other, second);
  return {};
}

// The kernel no longer lists a connection that both sides have shut down, but
// its sockets still know each other.
Status Save::Closed(std::uint64_t inode, const HeldSocket& held) {
  auto has_ended = [](const TcpSocket& socket) {
    return socket.State() == TCP_CLOSE && (socket.Events() & POLLERR) == 0;
  };
  const TcpAddress peer = held.socket.LastPeer();
  if (peer.port != 0 && has_ended(held.socket)) {
    for (const auto& [its_inode, other] : sockets_) {
      if (its_inode != inode && other.socket.BoundAddress() == peer &&
          other.socket.LastPeer() == held.socket.BoundAddress() &&
          has_ended(other.socket)) {
        return inode < its_inode ? OfJob(held, other) : Status();  // once
      }
    }
  }
  return Left(held, nullptr);
}

// Saves a socket without a peer in the job. `other` is null if both sides have
// closed the connection or it never existed.
Status Save::Left(const HeldSocket& held, const TcpPeer* other) {
  if (other != nullptr && other->kind == TcpPeer::Kind::kGone) {
    SSI_TRY(AwaitPeerClose(held.socket));
  }
  // An end of file would pass for the end of the server's answer.
  const bool is_cut =
      other != nullptr && other->kind == TcpPeer::Kind::kOutside;
  const bool reset = is_cut || (held.socket.Events() & POLLERR) != 0;
  SSI_ASSIGN(std::string unread, held.socket.Peek());
  TcpAddress peer = other == nullptr ? held.socket.LastPeer() : other->own.peer;
  if (peer.port == 0 && unread.empty() && !reset) {
    return {};
  }
  TcpConnection& saved = *manifest_.add_connections();
  saved.set_kind(reset ? TcpConnection::RESET : TcpConnection::ENDED);
  Add(unread, Describe(held, *saved.mutable_one()));
  saved.set_server(is_cut ? InWords(peer) : "");
  if (peer.port == 0 || is_cut) {  // any port
    peer = {held.socket.BoundAddress().host, 0};
  }
  SetAddress(peer, *saved.mutable_other());
  return {};
}

// Accepts all queued connections, which is the only way to read their data, and
// requeues them in order. After a failure it requeues those accepted so far.
Status Save::NotAccepted(const HeldSocket& listener) {
  const int first = manifest_.connections_size();
  const std::size_t bytes = bytes_.size();
  Status status;
  while (status && listener.socket.AcceptQueueLength() > 0) {
    status = Accept(listener);
  }
  std::string_view left = std::string_view(bytes_).substr(bytes);
  for (int i = first; i < manifest_.connections_size(); ++i) {
    const TcpConnection& saved = manifest_.connections(i);
    const Status back =
        ConnectToListener(saved, left.substr(0, saved.one().unread()), true);
    status = status ? back : status;
    left.remove_prefix(saved.one().unread());
  }
  return status;
}

Status Save::Accept(const HeldSocket& listener) {
  SSI_ASSIGN(TcpSocket accepted, listener.socket.Accept());
  const TcpAddress from = accepted.Peer();
  const TcpAddress at = accepted.BoundAddress();
  TcpConnection saved;
  saved.set_kind(TcpConnection::NOT_ACCEPTED);
  SetAddress(at, *saved.mutable_other());
  TcpEnd& client = *saved.mutable_one();
  const auto of_job = std::ranges::find_if(sockets_, [&](const auto& its) {
    return its.second.socket.State() != TCP_LISTEN &&
           its.second.socket.BoundAddress() == from &&
           its.second.socket.Peer() == at;
  });
  if (of_job == sockets_.end()) {
    SetAddress(from, client);
    client.set_sends_no_more(true);
  } else {
    Describe(of_job->second, client);
  }
  SSI_ASSIGN(std::string unread,
             of_job == sockets_.end()
                 ? ReceiveUntilEof(accepted)
                 : TakeInFlightData(accepted, of_job->second.socket));
  Add(unread, client);
  accepted.Disconnect();  // a reset leaves no TIME_WAIT on the client's port
  // Only now: requeueing the connection without its data would hide the loss.
  *manifest_.add_connections() = std::move(saved);
  return {};
}

}  // namespace

Status SaveConnections(std::span<const HostPid> processes,
                       const std::set<std::uint64_t>& idle,
                       const std::string& images, Manifest& manifest) {
  SSI_ASSIGN(auto sockets, TcpSocketsOf(processes));
  if (sockets.empty()) {
    FormerAddresses::OfJob().Save({}, manifest);
    LostConnections::OfJob().Save(manifest);
    return {};
  }
  SSI_TRY(CheckBacklogsAreOfJob(sockets));
  Save save(sockets, idle, manifest);
  SSI_TRY(save.All(processes.front()));
  LostConnections::OfJob().Save(manifest);
  if (save.bytes().empty()) {
    return {};
  }
  SSI_ASSIGN(UniqueFd file, Open(images + "/" + kTcpBytesName,
                                 O_WRONLY | O_CREAT | O_TRUNC, 0600));
  return WriteAll(file.get(), save.bytes().data(), save.bytes().size());
}

}  // namespace ssi::checkpoint
