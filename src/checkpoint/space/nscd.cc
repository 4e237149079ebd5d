#include "checkpoint/space/nscd.h"

#include <sched.h>
#include <sys/mount.h>
#include <unistd.h>

#include <csignal>

#include "base/program_output.h"
#include "base/unique_fd.h"
#include "base/user_namespace.h"
#include "checkpoint/space/setup_report.h"

namespace ssi::checkpoint {

namespace {

constexpr const char* kNscdDirectory = "/var/run/nscd";

// At some sites only root can read the credentials for LDAP.
bool UserResolvesWithoutNscd() {
  const pid_t child = ::fork();
  if (child == 0) {
    (void)::signal(SIGCHLD, SIG_DFL);
    const bool resolves = EnterUserNamespace(CLONE_NEWNS) && HideNscd() &&
                          !CaptureProgramOutput({"/usr/bin/getent", "passwd",
                                                 std::to_string(::geteuid())})
                               .value_or(ProgramOutput())
                               .text.empty();
    ::_exit(resolves ? 0 : 1);
  }
  return child > 0 && Reap(child) == 0;
}

}  // namespace

bool ShouldHideNscd() {
  static const bool hides =
      ::access(fmt::format("{}/socket", kNscdDirectory).c_str(), F_OK) == 0 &&
      UserResolvesWithoutNscd();
  return hides;
}

bool HideNscd() {
  return ::mount("ssi-nscd", kNscdDirectory, "tmpfs",
                 MS_RDONLY | MS_NOSUID | MS_NODEV, "mode=755") == 0;
}

}  // namespace ssi::checkpoint
