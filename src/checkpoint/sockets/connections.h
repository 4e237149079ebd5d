// Finds and classifies the peers of a job's TCP sockets, using /proc/net/tcp.
// Used by obstacles.cc and by the code that saves and restores TCP connections.
#ifndef SSI_CHECKPOINT_SOCKETS_CONNECTIONS_H_
#define SSI_CHECKPOINT_SOCKETS_CONNECTIONS_H_

#include <array>
#include <compare>
#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/processes/process_facts.h"
#include "checkpoint/sockets/unix_table.h"

namespace ssi::checkpoint {

struct TcpAddress {
  // In network byte order. IPv4 addresses are stored IPv4-mapped
  // (::ffff:127.0.0.1), since the two ends of a connection may use different
  // forms.
  std::array<std::uint8_t, 16> host{};
  std::uint16_t port = 0;

  [[nodiscard]] bool IsIpv4() const;
  [[nodiscard]] bool IsAny() const;  // the wildcard address
  // With the same family and port.
  [[nodiscard]] TcpAddress OnLoopback() const;
  auto operator<=>(const TcpAddress&) const = default;
};

// "10.0.0.5:5432", "[::1]:80".
std::string InWords(const TcpAddress& address);

// A line of /proc/net/tcp or tcp6: a listener, or one end of a connection.
struct TcpLine {
  TcpAddress own;
  TcpAddress peer;
  unsigned state = 0;       // TCP_ESTABLISHED etc. (netinet/tcp.h)
  std::uint64_t inode = 0;  // 0: no process has it open
};

struct Connections {
  std::vector<TcpLine> tcp;
  // Inodes of MPTCP sockets, which `tcp` does not list.
  std::set<std::uint64_t> multipath;
  UnixTable local;
};

// Reads the TCP sockets from the network namespace of the job,
// and the Unix sockets from that of this process.
Result<Connections> ReadConnections(const std::vector<ProcessFacts>& job);

// Appends the entries of `text`, in the format of /proc/net/tcp or tcp6. Pure.
void ParseTcp(std::string_view text, std::vector<TcpLine>& lines);
// Returns all TCP sockets in the network namespace of `pid`.
std::vector<TcpLine> ReadTcp(HostPid pid);
// Likewise for the first process, or none if no process has a TCP socket. The
// kernel walks its whole hash table for that list, which takes milliseconds.
std::vector<TcpLine> ReadTcpIfUsed(std::span<const HostPid> processes);

// Returns the entries of `after` that are unchanged from `before`: a running
// program may accept or close connections between two samples. Pure.
std::vector<TcpLine> StableConnections(std::span<const TcpLine> before,
                                       std::span<const TcpLine> after);

// The peer of one of the job's connections.
struct TcpPeer {
  enum class Kind {
    kOfJob,        // another socket of the job, `inode`
    kNotAccepted,  // in the accept queue of a listener of the job
    kGone,         // closed; its data may still be in flight
    kClient,       // an external client of the job
    kOutside,      // any other external program
  };
  Kind kind = Kind::kOutside;
  std::uint64_t inode = 0;
  TcpLine own;  // this end
};

// Returns the peer of each connected socket in `job`, by inode. Pure.
std::map<std::uint64_t, TcpPeer> FindTcpPeers(
    std::span<const TcpLine> lines, const std::set<std::uint64_t>& job);

// The number of connections in a listener's accept queue.
struct Queue {
  unsigned of_job = 0;  // includes clients that have exited
  unsigned outside = 0;
};

// Returns the non-empty accept queues of `job`, by listener inode. Pure.
std::map<std::uint64_t, Queue> FindQueues(std::span<const TcpLine> lines,
                                          const std::set<std::uint64_t>& job);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SOCKETS_CONNECTIONS_H_
