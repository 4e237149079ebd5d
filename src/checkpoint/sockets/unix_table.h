// Lists the Unix sockets of this network namespace with sock_diag(7), and
// classifies the peers of a job's sockets. Used by obstacles.cc and
// unix_sockets.cc.
#ifndef SSI_CHECKPOINT_SOCKETS_UNIX_TABLE_H_
#define SSI_CHECKPOINT_SOCKETS_UNIX_TABLE_H_

#include <sys/socket.h>

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace ssi::checkpoint {

struct UnixSocketInfo {
  int type = SOCK_STREAM;
  // The peer's inode; 0 if it is closed or has not been accepted yet.
  std::optional<std::uint64_t> peer{};
  std::string name{};  // sun_path; an accepted socket has its listener's
  std::uint32_t file_inode = 0;  // of that path when it was bound; lower half
  std::vector<std::uint32_t> clients{};  // in a listener's accept queue
  bool has_unread_input = false;
  bool has_unread_output = false;
};
using UnixTable = std::map<std::uint64_t, UnixSocketInfo>;  // by inode

Result<UnixTable> ReadUnixTable();

// Removes the terminator of a path. An abstract name has none.
std::string_view UnixNameOf(std::string_view sun_path);

enum class UnixPeer {
  kNone,
  kOfJob,
  kNotAccepted,  // in the accept queue of a listener of the job
  kClosed,
  kNamedReceiver,  // a datagram socket outside of the job, such as /dev/log
  // SSSD or Winbind. Their client libraries keep a connection between lookups
  // of users and groups, and reconnect if they find it closed. Also ssid, for
  // whose answer `ssictl checkpoint self` is waiting.
  kNameService,
  kOutside,
};

// `job` has the inodes of the job's sockets.
UnixPeer ClassifyUnixPeer(const UnixTable& table,
                          const std::set<std::uint64_t>& job,
                          std::uint64_t inode);

// Describes a connection of the kind kOutside, for a refusal. Pure.
std::string DescribeOutsidePeer(const UnixTable& table, std::uint64_t inode);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SOCKETS_UNIX_TABLE_H_
