#include "node/check/probe_criu.h"

#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <filesystem>
#include <string_view>

#include "base/files.h"
#include "base/paths.h"
#include "checkpoint/criu/find_criu.h"
#include "checkpoint/self_test.h"
#include "checkpoint/space/job_namespaces.h"
#include "node/check/obstacles.h"

namespace ssi::probes {

namespace {

// Lets the trial time out and clean up before the check is killed.
constexpr std::chrono::milliseconds kTrialLimit =
    kCheckLimit - std::chrono::milliseconds(500);

Status TryJobSpace() {
  auto space = checkpoint::JobNamespaces::Make();
  if (space) {
    return {};
  }
  std::string why = space.error().message;
  constexpr std::string_view kHint = " (`ssictl check` tells more)";
  if (auto at = why.find(kHint); at != std::string::npos) {
    why.erase(at, kHint.size());
  }
  const int err = space.error().sys_errno;
  const bool refused = err == EPERM || err == EACCES || err == ENOSPC ||
                       err == ENOSYS || err == EINVAL;
  return Fail(refused ? ErrorCode::kDenied : ErrorCode::kUnsupported, "{}",
              why);
}

// Returns whether `path` is free of characters that are special to a root shell
// or to AppArmor.
bool IsPlainPath(std::string_view path) {
  return path.starts_with('/') && std::ranges::all_of(path, [](char c) {
           return std::isalnum(static_cast<unsigned char>(c)) != 0 ||
                  std::string_view("/._+-").contains(c);
         });
}

// Returns a command that installs share/apparmor/ssi if that covers `programs`,
// or else an equivalent profile.
std::string AllowingCommand(const std::string& programs,
                            const std::string& root) {
  if (programs == "/usr/bin" || programs == "/usr/local/bin") {
    const std::string profile =
        programs.substr(0, programs.rfind('/')) + "/share/ssi/apparmor/ssi";
    if (::access((root + profile).c_str(), R_OK) == 0) {
      return fmt::format(
          "cp {} /etc/apparmor.d/ && apparmor_parser -r /etc/apparmor.d/ssi",
          profile);
    }
  }
  // Name the profile after the path, so that several users' profiles can
  // coexist.
  std::string name = "ssi" + programs;
  std::ranges::replace(name, '/', '.');
  return fmt::format(
      "echo 'abi <abi/4.0>, profile {0} {1}/{{ssid,ssi-job,ssictl}} "
      "flags=(unconfined) {{ userns, }}' >/etc/apparmor.d/{0} && "
      "apparmor_parser -r /etc/apparmor.d/{0}",
      name, programs);
}

}  // namespace

Result<Probed> Criu() {
  SSI_TRY(TryJobSpace());
  SSI_ASSIGN(auto criu, checkpoint::FindCriu());
  const std::string which =
      fmt::format("{} is {}", criu.path, checkpoint::ToText(criu.version));
  // The working directory may be inaccessible, for example after su(1). That
  // must not fail the check.
  std::error_code failed;
  const std::string path = std::filesystem::absolute(criu.path, failed);
  std::filesystem::current_path("/", failed);
  if (auto tried = checkpoint::TryCheckpoint(path, kTrialLimit); !tried) {
    std::string why = tried.error().message;
    std::ranges::replace(why, '\n', ' ');
    return Fail(ErrorCode::kUnsupported, "{}, but {}", which, why);
  }
  return Probed{which};
}

std::string AdviseOnCriu(const Error& error) {
  return error.code == ErrorCode::kDenied
             ? AdviseOnNamespaces(ProgramDirectory())
             : "";
}

std::string AdviseOnNamespaces(const std::string& programs,
                               const std::string& root) {
  const std::string settings =
      ObstaclesInForce(kBlocksNamespaces | kBlocksMemfds, root);
  std::string advice =
      "Whole jobs and checkpoints need namespaces, which users may not create "
      "here. " +
      (settings.empty() ? "Ask an administrator to allow user namespaces."
                        : settings);
  const auto restricts =
      ReadFile(root + "/proc/sys/kernel/apparmor_restrict_unprivileged_userns");
  if (!restricts || !restricts->starts_with('1')) {
    return advice;  // a profile would change nothing
  }
  if (!IsPlainPath(programs)) {
    return advice +
           " Install ssi in /usr or /usr/local; this check then prints a "
           "command that allows them for ssi alone.";
  }
  return advice + " Run this as root to allow them for ssi alone:\n" +
         AllowingCommand(programs, root);
}

}  // namespace ssi::probes
