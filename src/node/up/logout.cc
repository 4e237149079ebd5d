#include "node/up/logout.h"

#include <unistd.h>

#include <cstdlib>
#include <sstream>

#include <fmt/format.h>

#include "base/program_output.h"

namespace ssi::up {

namespace {

// Returns an empty string if the program is missing or fails.
std::string OutputOf(const std::vector<std::string>& words) {
  auto answer = CaptureProgramOutput(words);
  return answer && answer->exit_status == 0 ? answer->text : "";
}

std::string UserProperty(const char* property) {
  std::string text = OutputOf({"loginctl", "show-user", "--value", "--property",
                               property, std::to_string(::getuid())});
  return text.substr(0, text.find('\n'));
}

}  // namespace

bool KillsProcessesOf(std::string_view user, const std::string& settings) {
  std::istringstream lines(settings);
  std::string kills;
  std::string only;
  std::string excluded;
  if (!std::getline(lines, kills) || !std::getline(lines, only) ||
      !std::getline(lines, excluded)) {
    return false;
  }
  constexpr std::string_view kNobody = "as 0";
  const std::string quoted = fmt::format("\"{}\"", user);
  if (excluded == kNobody ? user == "root"
                          : excluded.find(quoted) != std::string::npos) {
    return false;
  }
  return only == kNobody ? kills == "b true"
                         : only.find(quoted) != std::string::npos;
}

Logout QueryLogoutPolicy() {
  // pam_systemd(8) sets this in sessions managed by logind.
  if (std::getenv("XDG_SESSION_ID") == nullptr) {
    return Logout::kKillsNothing;
  }
  const std::string settings = OutputOf(
      {"busctl", "--timeout=5", "get-property", "org.freedesktop.login1",
       "/org/freedesktop/login1", "org.freedesktop.login1.Manager",
       "KillUserProcesses", "KillOnlyUsers", "KillExcludeUsers"});
  if (settings.empty() || !KillsProcessesOf(UserProperty("Name"), settings)) {
    return Logout::kKillsNothing;
  }
  return UserProperty("Linger") == "yes" ? Logout::kKillsSession
                                         : Logout::kKillsAll;
}

std::vector<std::string> UserScopePrefix() {
  // Since systemd 253, an OOM kill of one process stops its whole scope unless
  // the scope is delegated. Older versions reject OOMPolicy for scopes.
  return {"systemd-run",
          "--user",
          "--scope",
          "--quiet",
          "--collect",
          "--description=Node of an ssi cluster",
          "--property=Delegate=yes",
          "--"};
}

}  // namespace ssi::up
