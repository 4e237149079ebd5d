// Whom the sockets of a job are connected to, and what can become of that.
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

namespace ssi::checkpoint {

struct TcpAddress {
  // In the order of the network. 127.0.0.1 is ::ffff:127.0.0.1 here: one end of
  // a connection may call it this, and the other that.
  std::array<std::uint8_t, 16> host{};
  std::uint16_t port = 0;

  [[nodiscard]] bool IsShort() const;  // of IPv4
  auto operator<=>(const TcpAddress&) const = default;
};

// "10.0.0.5:5432", "[::1]:80".
std::string InWords(const TcpAddress& address);

// A line of /proc/net/tcp or tcp6: a listener, or one end of a connection.
struct TcpLine {
  TcpAddress own;
  TcpAddress peer;
  unsigned state = 0;       // TCP_ESTABLISHED and so on, of netinet/tcp.h
  std::uint64_t inode = 0;  // 0: no process has it open
};

struct Connections {
  std::vector<TcpLine> tcp;
  // Sockets with several ways at once (MPTCP), which `tcp` does not have.
  std::set<std::uint64_t> multipath;
  // By the inode of a Unix socket that keeps a connection: that of its peer.
  std::map<std::uint64_t, std::uint64_t> local;
};

// Of the network namespace of the job's first process; the Unix sockets are
// those of this process's.
Result<Connections> ReadConnections(const std::vector<ProcessFacts>& job);

// Adds the sockets of a text as /proc/net/tcp and tcp6 are. Pure.
void ParseTcp(std::string_view text, std::vector<TcpLine>& lines);
// All of the network namespace of `pid`.
std::vector<TcpLine> ReadTcp(HostPid pid);

// Those of `after` that were so before: between the two looks a running program
// may have accepted one, or closed it. Pure.
std::vector<TcpLine> LastingOf(std::span<const TcpLine> before,
                               std::span<const TcpLine> after);

// What is at the other end of a connection of a job.
struct OtherEnd {
  enum class Kind {
    kOfJob,        // another socket of the job, `inode`
    kNotAccepted,  // it waits at a listener of the job
    kGone,         // nobody: what it has sent may still be on its way
    kClient,       // a program outside, which has connected to the job
    kOutside,      // a program outside
  };
  Kind kind = Kind::kOutside;
  std::uint64_t inode = 0;
  TcpLine own;  // this end
};

// Of each socket in `job` that has a connection, by its inode. Pure.
std::map<std::uint64_t, OtherEnd> FindOtherEnds(
    std::span<const TcpLine> lines, const std::set<std::uint64_t>& job);

// How many wait at a listener to be accepted.
struct Queue {
  unsigned of_job = 0;  // or of programs that have ended since
  unsigned outside = 0;
};

// Of the listeners in `job` where any do, by their inodes. Pure.
std::map<std::uint64_t, Queue> FindQueues(std::span<const TcpLine> lines,
                                          const std::set<std::uint64_t>& job);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SOCKETS_CONNECTIONS_H_
