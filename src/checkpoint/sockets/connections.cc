#include "checkpoint/sockets/connections.h"

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/xattr.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <iterator>
#include <sstream>
#include <utility>

#include "base/files.h"
#include "process/procfs/proc_files.h"

namespace ssi::checkpoint {

namespace {

constexpr std::array<std::uint8_t, 12> kIpv4MappedPrefix = {
    0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};

// Parses "0100007F:1538": 32-bit words in host byte order, then the port.
TcpAddress ParseAddress(const std::string& text) {
  TcpAddress address;
  const auto colon = text.find(':');
  const std::size_t words = colon == std::string::npos ? 0 : colon / 8;
  if (words != 1 && words != 4) {
    return address;
  }
  std::ranges::copy(kIpv4MappedPrefix, address.host.begin());
  for (std::size_t i = 0; i < words; ++i) {
    const auto word =
        ParseNumber<std::uint32_t>(text.substr(8 * i, 8), 16).value_or(0);
    std::memcpy(&address.host.at(16 - 4 * (words - i)), &word, sizeof word);
  }
  address.port =
      ParseNumber<std::uint16_t>(text.substr(colon + 1), 16).value_or(0);
  return address;
}

// A listener on :: may accept IPv4 connections too.
bool ListensAt(const TcpLine& listener, const TcpAddress& address) {
  return listener.state == TCP_LISTEN && listener.own.port == address.port &&
         (listener.own.IsAny() || listener.own.host == address.host);
}

// As in "TCPv6" or "MPTCP". No table lists the latter.
std::string ProtocolOfSocket(HostPid pid, int fd) {
  std::array<char, 32> name{};
  ::getxattr(FdPath(pid, fd).c_str(), "system.sockprotoname", name.data(),
             name.size() - 1);
  return name.data();
}

// Whether the connection has been neither accepted nor closed.
bool WaitsToBeAccepted(const TcpLine& line) {
  return line.inode == 0 &&
         (line.state == TCP_ESTABLISHED || line.state == TCP_SYN_RECV ||
          line.state == TCP_CLOSE_WAIT);
}

// Classifies a peer that no process has open. If it was closed, the kernel
// still sends its remaining data.
TcpPeer::Kind ClassifyOrphanedPeer(const TcpLine& other, bool listens) {
  if (!WaitsToBeAccepted(other)) {
    return TcpPeer::Kind::kGone;
  }
  return listens ? TcpPeer::Kind::kNotAccepted : TcpPeer::Kind::kOutside;
}

// Classifies an unlisted peer, which is on another machine or completely gone.
TcpPeer::Kind ClassifyUnlistedPeer(const TcpLine& own, bool accepted) {
  if (own.state == TCP_CLOSE_WAIT || own.state == TCP_LAST_ACK ||
      own.state == TCP_CLOSING) {
    return TcpPeer::Kind::kGone;
  }
  return accepted ? TcpPeer::Kind::kClient : TcpPeer::Kind::kOutside;
}

// An index of the connections by address, and of the job's listeners.
class Table {
 public:
  Table(std::span<const TcpLine> lines, const std::set<std::uint64_t>& job) {
    for (const auto& line : lines) {
      if (line.state != TCP_LISTEN) {
        by_addresses_.emplace(std::pair(line.own, line.peer), &line);
      } else if (job.contains(line.inode)) {
        listeners_.push_back(&line);
      }
    }
  }
  [[nodiscard]] const TcpLine* Find(const TcpAddress& own,
                                    const TcpAddress& peer) const {
    const auto found = by_addresses_.find(std::pair(own, peer));
    return found == by_addresses_.end() ? nullptr : found->second;
  }
  [[nodiscard]] const TcpLine* OtherEndOf(const TcpLine& line) const {
    return Find(line.peer, line.own);
  }
  [[nodiscard]] const TcpLine* ListenerAt(const TcpAddress& address) const {
    const auto found =
        std::ranges::find_if(listeners_, [&address](const TcpLine* listener) {
          return ListensAt(*listener, address);
        });
    return found == listeners_.end() ? nullptr : *found;
  }

 private:
  std::map<std::pair<TcpAddress, TcpAddress>, const TcpLine*> by_addresses_;
  std::vector<const TcpLine*> listeners_;
};

}  // namespace

bool TcpAddress::IsIpv4() const {
  return std::equal(kIpv4MappedPrefix.begin(), kIpv4MappedPrefix.end(),
                    host.begin());
}

bool TcpAddress::IsAny() const {
  return std::ranges::all_of(
      std::span(host).subspan(IsIpv4() ? kIpv4MappedPrefix.size() : 0),
      [](auto byte) { return byte == 0; });
}

TcpAddress TcpAddress::OnLoopback() const {
  TcpAddress loopback{.port = port};
  if (IsIpv4()) {
    loopback.host = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff, 127, 0, 0, 1};
  } else {
    loopback.host.back() = 1;
  }
  return loopback;
}

std::string InWords(const TcpAddress& address) {
  std::array<char, INET6_ADDRSTRLEN> out{};
  const bool is_ipv4 = address.IsIpv4();
  ::inet_ntop(is_ipv4 ? AF_INET : AF_INET6,
              address.host.data() + (is_ipv4 ? kIpv4MappedPrefix.size() : 0),
              out.data(), out.size());
  return is_ipv4 ? fmt::format("{}:{}", out.data(), address.port)
                 : fmt::format("[{}]:{}", out.data(), address.port);
}

// sl local remote state queues timer retransmissions uid timeout inode …
void ParseTcp(std::string_view text, std::vector<TcpLine>& lines) {
  std::istringstream all{std::string(text)};
  std::string line;
  std::getline(all, line);  // the column headings
  while (std::getline(all, line)) {
    std::istringstream fields(line);
    std::string own;
    std::string peer;
    std::string state;
    std::string skipped;
    TcpLine parsed;
    fields >> skipped >> own >> peer >> state;
    fields >> skipped >> skipped >> skipped >> skipped >> skipped >>
        parsed.inode;
    if (auto number = ParseNumber<unsigned>(state, 16); fields && number) {
      parsed.own = ParseAddress(own);
      parsed.peer = ParseAddress(peer);
      parsed.state = *number;
      lines.push_back(parsed);
    }
  }
}

std::vector<TcpLine> ReadTcp(HostPid pid) {
  std::vector<TcpLine> lines;
  for (const char* name : {"tcp", "tcp6"}) {
    // tcp6 does not exist without IPv6.
    if (auto text = ReadProc(pid, fmt::format("net/{}", name))) {
      ParseTcp(*text, lines);
    }
  }
  return lines;
}

std::vector<TcpLine> ReadTcpIfUsed(std::span<const HostPid> processes) {
  for (const HostPid pid : processes) {
    for (const auto& [fd, target] : FdLinksOf(pid).value_or(FdLinks())) {
      if (target.starts_with("socket:") &&
          ProtocolOfSocket(pid, fd).contains("TCP")) {
        return ReadTcp(processes.front());
      }
    }
  }
  return {};
}

std::vector<TcpLine> StableConnections(std::span<const TcpLine> before,
                                       std::span<const TcpLine> after) {
  const Table then(before, {});
  const Table now(after, {});
  auto inode = [](const TcpLine* line) {
    return line == nullptr ? 0 : line->inode;
  };
  std::vector<TcpLine> lasting;
  std::ranges::copy_if(
      after, std::back_inserter(lasting), [&](const TcpLine& line) {
        return line.state == TCP_LISTEN ||
               (inode(then.Find(line.own, line.peer)) == line.inode &&
                inode(then.OtherEndOf(line)) == inode(now.OtherEndOf(line)));
      });
  return lasting;
}

std::map<std::uint64_t, TcpPeer> FindTcpPeers(
    std::span<const TcpLine> lines, const std::set<std::uint64_t>& job) {
  const Table table(lines, job);
  std::map<std::uint64_t, TcpPeer> ends;
  for (const auto& line : lines) {
    if (line.state == TCP_LISTEN || line.state == TCP_CLOSE ||
        !job.contains(line.inode)) {
      continue;
    }
    TcpPeer& end = ends[line.inode];
    end.own = line;
    const TcpLine* other = table.OtherEndOf(line);
    const bool accepted = table.ListenerAt(line.own) != nullptr;
    if (other == nullptr) {
      end.kind = ClassifyUnlistedPeer(line, accepted);
    } else if (other->inode == 0) {
      end.kind =
          ClassifyOrphanedPeer(*other, table.ListenerAt(line.peer) != nullptr);
    } else if (other != &line && job.contains(other->inode)) {
      end.kind = TcpPeer::Kind::kOfJob;
      end.inode = other->inode;
    } else if (accepted) {
      end.kind = TcpPeer::Kind::kClient;
    }
  }
  return ends;
}

std::map<std::uint64_t, Queue> FindQueues(std::span<const TcpLine> lines,
                                          const std::set<std::uint64_t>& job) {
  const Table table(lines, job);
  std::map<std::uint64_t, Queue> queues;
  for (const auto& line : lines) {
    const TcpLine* listener =
        WaitsToBeAccepted(line) ? table.ListenerAt(line.own) : nullptr;
    if (listener == nullptr) {
      continue;
    }
    const TcpLine* other = table.OtherEndOf(line);
    // A local peer that was closed long ago is no longer listed.
    const bool ended = other == nullptr ? line.state == TCP_CLOSE_WAIT &&
                                              line.own.host == line.peer.host
                                        : other->inode == 0;
    Queue& queue = queues[listener->inode];
    ++(ended || (other != nullptr && job.contains(other->inode))
           ? queue.of_job
           : queue.outside);
  }
  return queues;
}

Result<Connections> ReadConnections(const std::vector<ProcessFacts>& job) {
  Connections connections;
  std::vector<HostPid> with_sockets;
  for (const auto& process : job) {
    for (const auto& file : process.files) {
      if (!S_ISSOCK(file.mode)) {
        continue;
      }
      if (!std::ranges::contains(with_sockets, process.pid)) {
        with_sockets.push_back(process.pid);
      }
      if (ProtocolOfSocket(process.pid, file.fd).starts_with("MPTCP")) {
        connections.multipath.insert(file.inode);
      }
    }
  }
  if (with_sockets.empty()) {
    return connections;
  }
  connections.tcp = ReadTcpIfUsed(with_sockets);
  SSI_ASSIGN(connections.local, ReadUnixTable());
  return connections;
}

}  // namespace ssi::checkpoint
