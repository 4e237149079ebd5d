// The line of `ssictl check` for checkpoints: with the real criu, with some
// that tell the right version and do not work, and without namespaces.
#include <grp.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <functional>

#include <catch2/catch.hpp>

#include "base/files.h"
#include "checkpoint/criu/find_criu.h"
#include "node/check/check_table.h"
#include "node/check/probe_criu.h"
#include "support/child.h"

namespace ssi::test {
namespace {

namespace fs = std::filesystem;
using Catch::Contains;
using Catch::EndsWith;
using Catch::StartsWith;

constexpr const char* kRestriction =
    "proc/sys/kernel/apparmor_restrict_unprivileged_userns";

std::string RealCriu() {
  auto criu = checkpoint::FindCriu();
  if (!criu) {
    SkipTest(criu.error().message);
  }
  return criu->path;
}

void Write(const fs::path& path, const std::string& text) {
  fs::create_directories(path.parent_path());
  std::ofstream(path) << text;
  fs::permissions(path, fs::perms::owner_all);
}

// Tells a version, and runs `otherwise` for all else.
std::string PlayCriu(const TemporaryDirectory& directory,
                     const std::string& otherwise) {
  std::string path = directory.path() + "/criu";
  Write(path, "#!/bin/sh\n[ $1 != --version ] || exec echo 'Version: 4.2.1'\n" +
                  otherwise + "\n");
  return path;
}

// "state | detail | advice" of the line, in a child that has done `before`.
std::string LineWith(
    const std::string& criu,
    const std::function<bool()>& before = [] { return true; }) {
  const TemporaryDirectory directory;
  const std::string said = directory.path() + "/said";
  std::ofstream out(said);
  const pid_t child = ::fork();
  if (child == 0) {
    ::setenv("SSI_CRIU", criu.c_str(), 1);
    if (before()) {
      const auto rows = CheckTable();
      const auto row = std::ranges::find(rows, "criu", &CheckRow::id);
      const CheckResult result = RunChecks({row, 1}).front();
      out << CheckStateName(result.state) << " | " << result.detail << " | "
          << result.advice << std::flush;
    }
    ::_exit(0);
  }
  REQUIRE(::waitpid(child, nullptr, 0) == child);
  return ReadAllOf(said);
}

TEST_CASE("the check saves and restores a process", "[criu]") {
  const std::string criu = RealCriu();
  const TemporaryDirectory directory;
  const std::string runs = directory.path() + "/runs";
  CHECK_THAT(LineWith(PlayCriu(directory, "echo $1 >>" + runs + "; exec " +
                                              criu + " \"$@\"")),
             StartsWith("ok | " + directory.path() + "/criu is 4.2.1"));
  CHECK(ReadAllOf(runs) == "swrk\nswrk\n");
}

TEST_CASE("the check needs no privilege, and leaves no file", "[criu]") {
  const std::string criu = RealCriu();
  if (::geteuid() != 0) {
    SkipTest("only root can become another user");
  }
  constexpr uid_t kNobody = 65534;
  const TemporaryDirectory directory;
  const TemporaryDirectory of_root;  // where it is after su(1)
  fs::copy(criu, directory.path() + "/criu");
  fs::permissions(directory.path(), fs::perms::all);
  const std::string line = LineWith("/dev/shm/criu", [&] {
    // With a /dev/shm of its own: there it reaches criu, and has its files.
    return ::unshare(CLONE_NEWNS) == 0 &&
           ::mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0 &&
           ::mount(directory.path().c_str(), "/dev/shm", nullptr, MS_BIND,
                   nullptr) == 0 &&
           ::chdir(of_root.path().c_str()) == 0 &&
           ::setgroups(0, nullptr) == 0 && ::setgid(kNobody) == 0 &&
           ::setuid(kNobody) == 0 && ::prctl(PR_SET_DUMPABLE, 1) == 0;
  });
  CHECK_THAT(line, StartsWith("ok | /dev/shm/criu is "));
  fs::remove(directory.path() + "/criu");
  CHECK(fs::is_empty(directory.path()));
}

TEST_CASE("a criu that only prints its version fails the check", "[criu]") {
  const TemporaryDirectory directory;
  CHECK_THAT(LineWith(PlayCriu(directory, "exit 1")),
             StartsWith("degraded | ") &&
                 Contains("is 4.2.1, but a process cannot be saved: ") &&
                 EndsWith("all else works."));
}

TEST_CASE("a criu that saves and does not restore is not enough", "[criu]") {
  const std::string criu = RealCriu();
  const TemporaryDirectory directory;
  CHECK_THAT(LineWith(PlayCriu(directory, "mkdir " + directory.path() +
                                              "/once 2>&- && exec " + criu +
                                              " \"$@\"")),
             StartsWith("degraded | ") &&
                 Contains("a process cannot be restored: ") &&
                 !Contains("criu's log"));
}

TEST_CASE("a criu that hangs is killed", "[criu]") {
  const TemporaryDirectory directory;
  const std::string lock = directory.path() + "/lock";
  CHECK_THAT(
      LineWith(PlayCriu(directory, "exec flock " + lock + " sleep 1000")),
      StartsWith("degraded | ") && Contains("the test timed out"));
  Spawn spawn;
  spawn.command = {"flock", "-n", lock, "true"};
  CHECK(fs::exists(lock));
  CHECK(Describe(RunToEnd(spawn).status) == "exit 0");
}

TEST_CASE("without namespaces the check says that jobs need them", "[criu]") {
  // The limits of a user namespace are its own, so this disturbs nobody.
  const std::string users = fmt::format("0 {} 1", ::geteuid());
  const std::string groups = fmt::format("0 {} 1", ::getegid());
  const std::string line = LineWith("/no/criu", [&] {
    return ::unshare(CLONE_NEWUSER) == 0 &&
           WriteProcFile("/proc/self/setgroups", "deny") &&
           WriteProcFile("/proc/self/gid_map", groups) &&
           WriteProcFile("/proc/self/uid_map", users) &&
           WriteProcFile("/proc/sys/user/max_user_namespaces", "0");
  });
  if (line.empty()) {
    SkipTest("no user namespace in which they could be forbidden");
  }
  CHECK_THAT(line, StartsWith("degraded | this machine does not let the job "
                              "create namespaces: No space") &&
                       Contains("Whole jobs and checkpoints need namespaces") &&
                       Contains("user.max_user_namespaces is 0") &&
                       !Contains("get-criu"));
}

TEST_CASE("where AppArmor forbids namespaces, one line allows them", "[criu]") {
  // Ubuntu 24.04: played, not seen.
  const TemporaryDirectory directory;
  const fs::path root = directory.path();
  Write(root / kRestriction, "0\n");
  CHECK_THAT(probes::AdviseOnNamespaces("/usr/bin", root),
             Contains("Ask an administrator") && !Contains("apparmor"));

  Write(root / kRestriction, "1\n");
  CHECK_THAT(probes::AdviseOnNamespaces("/usr/bin", root),
             Contains("\necho 'abi <abi/4.0>, profile ssi.usr.bin /usr/bin/"));
  Write(root / "usr/share/ssi/apparmor/ssi", "");
  CheckResult result;
  result.state = CheckResult::kDegraded;
  result.advice = probes::AdviseOnNamespaces("/usr/bin", root);
  CHECK_THAT(FormatChecks({result}),
             Contains("alone:\ncp /usr/share/ssi/apparmor/ssi /etc/apparmor.d/ "
                      "&& apparmor_parser -r /etc/apparmor.d/ssi\n"));

  // Root is given no line in which a directory's name means something.
  for (const char* programs : {"/home/o'neil/bin", "/a b", "/home/*", ""}) {
    CHECK_THAT(probes::AdviseOnNamespaces(programs, root),
               Contains("Install ssi in /usr") && !Contains("\n"));
  }
}

TEST_CASE("AppArmor's parser takes both profiles", "[criu]") {
  SkipTestWithout("apparmor_parser");
  if (!fs::exists("/etc/apparmor.d/abi/4.0")) {
    SkipTest("AppArmor before 4.0 knows no rule for user namespaces");
  }
  const TemporaryDirectory directory;
  const fs::path root = directory.path();
  Write(root / kRestriction, "1\n");
  const std::string advice = probes::AdviseOnNamespaces("/opt/ssi/bin", root);
  const std::size_t begin = advice.find('\'') + 1;
  Write(root / "own", advice.substr(begin, advice.rfind('\'') - begin));
  for (const fs::path& profile :
       {root / "own", fs::path(SSI_SOURCE_DIR) / "share/apparmor/ssi"}) {
    Spawn spawn;
    spawn.command = {"apparmor_parser", "--skip-kernel-load", "--skip-cache",
                     profile};
    const Output run = RunToEnd(spawn);
    INFO(profile << ": " << run.err);
    CHECK(Describe(run.status) == "exit 0");
  }
}

}  // namespace
}  // namespace ssi::test
