// Detects whether systemd-logind would kill ssid at logout (using busctl and
// loginctl), and avoids that with systemd-run. Used when starting ssid
// (start_ssid.h).
#ifndef SSI_NODE_UP_LOGOUT_H_
#define SSI_NODE_UP_LOGOUT_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace ssi::up {

// How logind treats a session's processes at logout (KillUserProcesses in
// logind.conf(5)).
enum class Logout : std::uint8_t {
  kKillsNothing,
  // Kills the session's processes, but lingering keeps the user's systemd units
  // running.
  kKillsSession,
  kKillsAll,  // those units are also stopped at the last logout
};
// Returns the policy for the current login session.
Logout QueryLogoutPolicy();

// `settings`: KillUserProcesses, KillOnlyUsers and KillExcludeUsers, as busctl
// prints them.
bool KillsProcessesOf(std::string_view user, const std::string& settings);

// Returns a prefix that runs a command in a scope of the user's systemd,
// outside this session. The command keeps its pid and fds.
std::vector<std::string> UserScopePrefix();

}  // namespace ssi::up

#endif  // SSI_NODE_UP_LOGOUT_H_
