// Tests that a remote process's file operations are visible to every process
// that can know of them, even through channels that bypass home.
#include <sys/mount.h>
#include <unistd.h>

#include <cstring>
#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "cluster/exact/staged_run.h"
#include "support/environment.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

long CountIn(const std::string& path) {
  std::string bytes = ReadAllOf(path);
  long count = 0;
  bytes.resize(sizeof count);
  std::memcpy(&count, bytes.data(), sizeof count);
  return count;
}

TEST_CASE("a write is not overtaken by a lock in shared memory", "[sample]") {
  const Cluster cluster;
  StagedRun(cluster, {GuestPath("write_order"), "lock"}).StayOnN2();
}

TEST_CASE("a write is not overtaken by the writer's own mapping", "[sample]") {
  const Cluster cluster;
  StagedRun(cluster, {GuestPath("write_order"), "mapping"}).FinishOnN2();
}

TEST_CASE("a write is not overtaken by a file in a shared directory",
          "[sample]") {
  const Environment latency("SSI_DELAY", "20000");
  // On another file system than the file that is written.
  const std::string shared = "/dev/shm/ssi-flag-" + std::to_string(::getpid());
  const std::string flag = shared + "/flag";
  std::filesystem::create_directory(shared);
  std::ofstream(flag).close();
  const Cluster cluster(2, {"--shared", shared});
  StagedRun run(cluster, {GuestPath("write_order"), "flag", flag});
  std::filesystem::resize_file(flag, 0);  // the native run has written it
  run.MoveTo("n2");
  run.Release("ready");
  long announced = 0;
  long found = 0;
  CHECK(Eventually(
      [&] {
        announced = CountIn(flag);
        found = CountIn(run.directory() + "/count");
        return announced == 10 || found < announced;
      },
      60s));
  CHECK(found == announced);
  run.CheckEnd();
  std::filesystem::remove_all(shared);
}

TEST_CASE("a mount that only home has is seen in a shared directory",
          "[sample]") {
  if (::geteuid() != 0) {
    SkipTest("needs root to mount");
  }
  const TemporaryDirectory shared;
  const std::string point = shared.path() + "/mounted";
  std::filesystem::create_directory(point);
  const Cluster cluster(2, {"--shared", shared.path()});
  REQUIRE(::mount("none", point.c_str(), "tmpfs", 0, nullptr) == 0);
  std::ofstream(point + "/input") << "1\n";
  constexpr const char* kScript = R"(
stage() { echo "$1"; until [ -e "$OLDPWD/$1" ]; do :; done; }
cd "$0/.."
stage ready
for i in {1..200}; do [ -e mounted/input ] || echo missing; done
stage done)";
  CHECK_NOTHROW(StagedRun(cluster, {"bash", "-c", kScript, point}).StayOnN2());
  CHECK(::umount2(point.c_str(), MNT_DETACH) == 0);
}

TEST_CASE("a local node sees a shared directory around another one",
          "[sample]") {
  const TemporaryDirectory outer;
  const std::string inner = outer.path() + "/inner";
  std::filesystem::create_directory(inner);
  std::ofstream(outer.path() + "/file") << "seen";
  const Cluster cluster(2, {"--shared", inner, "--shared", outer.path()});
  const std::string root =
      "/proc/" + std::to_string(cluster.daemon("n2")) + "/root";
  CHECK(ReadAllOf(root + outer.path() + "/file") == "seen");
}

}  // namespace
}  // namespace ssi::test
