// Tests the Landlock layer behind the seccomp filter on nodes without
// namespaces, using an unfiltered process in the sandbox.
#include "remote/sandbox/landlock.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <catch2/catch.hpp>

#include "base/files.h"
#include "remote/sandbox/sandbox.h"
#include "support/child.h"

namespace ssi {
namespace {

using namespace std::chrono_literals;

// A first argument of 0 is `text`.
std::int64_t CallInSandbox(SpawnedProcess& process, std::uint64_t number,
                           CallArgs args, const std::string& text = "") {
  AgentWindow& window = process.site.window(0);
  std::memcpy(window.data().data(), text.c_str(), text.size() + 1);
  args[0] = args[0] == 0 ? Raw(window.remote_data()) : args[0];
  window.calls()[0] = {number, args, 0};
  window.Post(1);
  REQUIRE(window.WaitDone(20s));
  return window.calls()[0].result;
}

TEST_CASE("Landlock keeps a guest from its user's files and processes") {
  if (!CreateDenyAllRuleset()) {
    test::SkipTest("this kernel has no Landlock");
  }
  const SandboxKind kind =
      GENERATE(SandboxKind::kLandlock, SandboxKind::kFilter);
  INFO(NameOf(kind));
  const bool walled = kind == SandboxKind::kLandlock;
  const test::TemporaryDirectory directory;
  const std::string file = directory.path() + "/mine";
  REQUIRE(WriteFileAtomically(file, "mine", 0600));
  auto sandbox = Sandbox::Make(kind);
  REQUIRE(sandbox);
  auto guest = sandbox->Spawn(HomePid{::getpid()}, RemoteAddr{kSiteFrom});
  REQUIRE(guest);
  auto refused = [&](std::uint64_t number, const CallArgs& args,
                     const std::string& text = "") {
    const std::int64_t result = CallInSandbox(*guest, number, args, text);
    return result == -EACCES || result == -EPERM;
  };
  CHECK(refused(SYS_open, {0, O_RDONLY}, file) == walled);
  CHECK(refused(SYS_mkdir, {0, 0700}, file + ".new") == walled);
  CHECK(refused(SYS_unlink, {}, file) == walled);
  if (::syscall(SYS_landlock_create_ruleset, nullptr, 0, 1) >= 6) {
    CHECK(refused(SYS_kill, {static_cast<std::uint64_t>(::getpid()), 0}) ==
          walled);
  }
  // Root's have no more rights than others'.
  CHECK_THAT(ReadFile(fmt::format("/proc/{}/status", Raw(guest->pid))).value(),
             Catch::Contains("CapPrm:\t0000000000000000"));

  sandbox->Kill();
  CHECK(test::Eventually(
      [&] {
        const char state = test::StateOf(Raw(guest->pid));
        return state == '-' || state == 'Z';
      },
      10s));
}

}  // namespace
}  // namespace ssi
