// Replaces a running ssid that `ssictl up` started with another release or with
// other options. Guests die with their ssid, so all processes return home
// first. Used for the local node (home.cc) and on each host (node_command.cc).
#ifndef SSI_NODE_UP_REPLACE_SSID_H_
#define SSI_NODE_UP_REPLACE_SSID_H_

#include <functional>
#include <string>
#include <vector>

#include "node/up/start_ssid.h"

namespace ssi::up {

// Empty if the command line is unreadable (hidepid in proc(5)).
std::vector<std::string> OptionsOf(const RunningSsid& ssid);

// Compares two command lines of ssid, without what depends on the login through
// which it was started, such as --join. Pure.
bool AreSameOptions(const std::vector<std::string>& one,
                    const std::vector<std::string>& other);

// Whether `ssictl up` on another machine started it. Only the machine whose
// options it has may replace it.
bool IsStartedAsHost(const RunningSsid& ssid);

bool IsOtherRelease(const wire::NodeInfo& info);
// Returns what makes `ssid` outdated, such as "of ssi 0.1.0", or "" if it is
// not.
std::string WhatIsOutdated(const RunningSsid& ssid, const wire::NodeInfo& info,
                           const std::vector<std::string>& options);

// Stops `ssid` once no process depends on it, and calls `on_wait` every few
// seconds until then. If a process does not get home, it leaves `ssid` running.
Status DrainAndStop(const RunningSsid& ssid,
                    const std::function<void(const std::string&)>& on_wait);

// Starts an ssid with the OptionsOf() one whose successor has failed. Returns
// whether it runs.
bool StartAsBefore(const proto::Key& key, std::vector<std::string> previous);

}  // namespace ssi::up

#endif  // SSI_NODE_UP_REPLACE_SSID_H_
