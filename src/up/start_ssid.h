#ifndef SSI_UP_START_SSID_H_
#define SSI_UP_START_SSID_H_

#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/unique_fd.h"
#include "proto/control.pb.h"
#include "proto/key.h"
#include "up/logout.h"
#include "up/file_lock.h"

namespace ssi::up {

// The ssid of this user that runs on this machine.
struct RunningSsid {
  pid_t pid = -1;
  UniqueFd process{};  // pidfd
};
// Nothing where none runs.
Result<std::optional<RunningSsid>> FindSsid();
// Whether it was started by the functions below, and is ours to end: its
// command line tells. One that cannot be read (hidepid of proc(5)) is taken for
// ours.
bool IsStartedHere(const RunningSsid& ssid);
// What it says of itself. kGone where it does not answer.
Result<wire::NodeInfo> AskWhoItIs(const RunningSsid& ssid);

// While this is held, nobody else starts an ssid by these functions: two logins
// at once, to one machine under two names, make one node.
Result<UniqueFd> LockStart(const TurnHooks& hooks = {});

// Starts the ssid beside this program and waits until it serves, in the
// background. An error is what it says itself. The key goes to its standard
// input. It is no part of this login where that would be its end.
Status StartSsid(const proto::Key& key, const std::vector<std::string>& options,
                 Logout logout);
// The same in place of this program: returns only an error. `told` gets the
// line of --ready-fd.
Error BecomeSsid(const proto::Key& key, const std::vector<std::string>& options,
                 UniqueFd told);

// Once it has said that it is gone, or was killed: false where it takes longer
// to clear away than it ever should.
bool AwaitExit(const RunningSsid& ssid);
// Lets it leave the cluster, and ends it where it hangs.
Status EndSsid(const RunningSsid& ssid, double limit_seconds);

}  // namespace ssi::up

#endif  // SSI_UP_START_SSID_H_
