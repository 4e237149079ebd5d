#ifndef SSI_UP_LOGOUT_H_
#define SSI_UP_LOGOUT_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace ssi::up {

// What systemd's logind does with the processes of a login when it is over
// (KillUserProcesses of logind.conf(5)).
enum class Logout : std::uint8_t {
  kLeavesAll,
  // It ends those of the login, but the user lingers: what his own systemd has
  // goes on.
  kEndsLogin,
  kEndsAll,  // that, too, ends with his last login
};
// Of the login in which this runs.
Logout AskWhatLogoutDoes();

// `settings`: KillUserProcesses, KillOnlyUsers and KillExcludeUsers, as busctl
// prints them.
bool KillsProcessesOf(std::string_view user, const std::string& settings);

// Before a command that is to belong to the user's systemd, not to this login.
// It keeps its process and its descriptors.
std::vector<std::string> ApartFromLogin();

}  // namespace ssi::up

#endif  // SSI_UP_LOGOUT_H_
