// Finds, starts and stops this user's ssid on this machine, tracking it with a
// pidfd. Used by `ssictl up`, `ssictl down`, `ssictl node` and `ssictl leave`.
#ifndef SSI_NODE_UP_START_SSID_H_
#define SSI_NODE_UP_START_SSID_H_

#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/unique_fd.h"
#include "node/up/file_lock.h"
#include "node/up/logout.h"
#include "process/procfs/process_handle.h"
#include "proto/control.pb.h"
#include "proto/key.h"

namespace ssi::up {

// The output of `ssid --check-options`.
inline constexpr const char* kOptionsAreValid = "the options are valid";

struct RunningSsid {
  pid_t pid = -1;
  ProcessHandle process{};
};
// Returns nullopt if no ssid is running.
Result<std::optional<RunningSsid>> FindSsid();
// True if the command line shows that the functions below started `ssid`, so
// that it may be stopped. Also true if that is unreadable (hidepid in proc(5)).
bool IsStartedHere(const RunningSsid& ssid);
// Queries `ssid` for its NodeInfo. Fails with kGone if it does not answer.
Result<wire::NodeInfo> QueryNodeInfo(const RunningSsid& ssid);

// Serializes starts of ssid, so that concurrent logins to one machine under two
// names create only one node.
Result<UniqueFd> LockStart(const FileLockHooks& hooks = {});

// Lets ssid parse `options` without starting. Errors carry its own message.
Status CheckSsidOptions(const std::vector<std::string>& options);

// Starts the ssid from this program's directory as a daemon, with the key on
// stdin, and waits until it is serving. Errors carry ssid's own message. If
// logout would kill it, it is started outside this login session.
Status StartSsid(const proto::Key& key, const std::vector<std::string>& options,
                 Logout logout);
// Like StartSsid, but execs ssid and returns only on error. `told` becomes its
// --ready-fd.
Error ExecSsid(const proto::Key& key, const std::vector<std::string>& options,
               UniqueFd told);

// Waits for `ssid` to exit after it has left or been killed. Returns false on
// timeout.
bool AwaitExit(const RunningSsid& ssid);
// Asks `ssid` to leave the cluster, and kills it if it hangs.
Status EndSsid(const RunningSsid& ssid, double limit_seconds);

}  // namespace ssi::up

#endif  // SSI_NODE_UP_START_SSID_H_
