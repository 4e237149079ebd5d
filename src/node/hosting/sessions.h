// Session setup shared by GuestHosts, JobHosts and SessionHosts: ids and keys,
// grace periods, and executing ssid as the serving process.
#ifndef SSI_NODE_HOSTING_SESSIONS_H_
#define SSI_NODE_HOSTING_SESSIONS_H_

#include <sys/types.h>

#include <functional>
#include <string>

#include "base/result.h"
#include "base/unique_fd.h"
#include "node/options.h"
#include "proto/control.pb.h"
#include "proto/greeting.h"
#include "proto/preamble.h"

namespace ssi {

// Selects sessions by their home node.
using HomeFilter = std::function<bool(const std::string& home)>;
inline bool AnyHome(const std::string& /*home*/) {
  return true;
}

wire::GuestsLeave LeaveBecause(const std::string& reason,
                               bool node_ends = false);

// Returns a session with a random id and key. The requester fills in the
// address.
Result<wire::SessionOpened> NewSession();
std::string TextOf(const proto::SessionId& session);
// Returns how long the home node may be unreachable, in seconds. Never exceeds
// home's own grace period, after which home assumes that the session is dead.
double GraceFor(const DaemonOptions& options, const wire::OpenSession& request);

// Returns the message that accompanies a connection's fd to the serving
// process.
wire::GuestMessage ConnectionOf(const proto::Greeted& greeted);

// Raises the soft RLIMIT_NOFILE, since each waiting `ssirun --direct` takes
// several fds. SpawnSsid() restores it, for the programs that its children run.
void RaiseDaemonFileLimit();

// Executes `ssid` (releases.h) in a child, in `role`, and passes it `socket`.
Result<pid_t> SpawnSsid(const std::string& ssid, const char* role,
                        UniqueFd socket);

}  // namespace ssi

#endif  // SSI_NODE_HOSTING_SESSIONS_H_
