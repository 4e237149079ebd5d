// Runs guests/consistency with its processes spread over three nodes. A failure
// is a fault of a cache or of a delayed write, and is never to be retried away.
// SSI_TEST_SEED is the first seed, and SSI_CONSISTENCY_SEEDS their number.

#include <sched.h>
#include <sys/mount.h>
#include <unistd.h>

#include <filesystem>
#include <numeric>

#include <catch2/catch.hpp>

#include "cluster/consistency/seed_plan.h"
#include "cluster/consistency/seed_runner.h"
#include "support/child.h"
#include "support/criu.h"
#include "support/seed.h"

namespace ssi::test {
namespace {

// A typical cluster: Lustre is mounted, the job is long, and runs from conda.
const JobSetting kAllTogether{.files = FileLayout::kMixed,
                              .checkpoints = true,
                              .static_tree = true,
                              .probe = "rhel9"};

// Returns the range with that index. 90 seeds have each handover once.
std::vector<std::uint64_t> Seeds(std::size_t count = 90,
                                 std::size_t index = 0) {
  const char* given = std::getenv("SSI_CONSISTENCY_SEEDS");
  std::vector<std::uint64_t> seeds(given != nullptr ? std::stoul(given)
                                                    : count);
  std::iota(seeds.begin(), seeds.end(), TestSeed() + index * seeds.size());
  return seeds;
}

bool Caches(const JobSetting& setting) {
  return setting.files != FileLayout::kShared &&
         setting.probe != "-file_server";
}

// The seeds would also pass with every fast path turned off.
void CheckCoverage(const JobSetting& setting, const Coverage& coverage) {
  const bool has_home_files = setting.files == FileLayout::kAtHome ||
                              setting.files == FileLayout::kMixed;
  if (has_home_files && Caches(setting)) {
    CHECK(coverage.cached_reads > 0);
  }
  if (has_home_files) {
    CHECK(coverage.writes_behind > 0);
  }
  if (setting.files != FileLayout::kAtHome) {
    CHECK(coverage.direct_lookups > 0);
  }
  if (setting.static_tree) {
    CHECK(coverage.static_reads > 0);
  }
  // The undo log needs all writes at home.
  if (setting.checkpoints) {
    CHECK(coverage.later_checkpoints > 0);
  } else if (setting.files != FileLayout::kAtHome) {
    CHECK(coverage.direct_writes > 0);
  }
}

void CheckSetting(const JobSetting& setting,
                  const std::vector<std::uint64_t>& seeds = Seeds()) {
  if (Caches(setting) && ::access("/dev/fuse", R_OK | W_OK) != 0) {
    SkipTest("this user may not open /dev/fuse");
  }
  if (setting.checkpoints) {
    CriuOrSkip();
  }
  const Coverage coverage = CheckSeeds(setting, seeds);
  // A few seeds of the caller's choice need not reach every path.
  if (std::getenv("SSI_CONSISTENCY_SEEDS") == nullptr || seeds.size() >= 40) {
    CheckCoverage(setting, coverage);
  }
}

TEST_CASE("the model holds natively") {
  for (const std::uint64_t seed : Seeds()) {
    const TemporaryDirectory directory;
    Spawn spawn;
    spawn.command = PlanSeed(seed, {.static_tree = true}).Command();
    spawn.directory = directory.path() + "/run";
    std::filesystem::create_directory(spawn.directory);
    const Output run = RunToEnd(spawn);
    CHECK(run.out + run.err == "PASS\n");
  }
}

TEST_CASE("consistency of files of home") {
  CheckSetting({}, Seeds(108));
}

TEST_CASE("consistency without a file server") {
  CheckSetting({.probe = "-file_server"}, Seeds(108));
}

TEST_CASE("consistency of shared directories") {
  CheckSetting({.files = FileLayout::kShared}, Seeds(54));
}

TEST_CASE("consistency with mounts that only home has") {
  if (::unshare(CLONE_NEWNS) != 0) {
    SkipTest("needs root to mount");
  }
  REQUIRE(::mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0);
  CheckSetting({.files = FileLayout::kShared, .features = "mount,outside"},
               Seeds(54));
}

TEST_CASE("consistency of mixed files") {
  CheckSetting({.files = FileLayout::kMixed});
}

TEST_CASE("consistency of the mount") {
  CheckSetting({.files = FileLayout::kInMount}, Seeds(54));
}

TEST_CASE("a sample of seeds in the mount", "[sample]") {
  CheckSetting({.files = FileLayout::kInMount}, {2, 4, 15});
}

TEST_CASE("consistency with checkpoints") {
  CheckSetting({.checkpoints = true});
}

TEST_CASE("consistency with a static tree") {
  CheckSetting({.static_tree = true});
}

TEST_CASE("consistency on RHEL 9") {
  CheckSetting({.probe = "rhel9"});
}

TEST_CASE("a sample of seeds with all settings", "[sample]") {
  CheckSetting(kAllTogether, {1, 3, 4, 7, 13, 15, 21, 29, 463, 3371076458});
}

// In parts that run in parallel, and that a resumed run need not repeat.
TEST_CASE("a thousand seeds with all settings: part 1") {
  CheckSetting(kAllTogether, Seeds(125, 0));
}
TEST_CASE("a thousand seeds with all settings: part 2") {
  CheckSetting(kAllTogether, Seeds(125, 1));
}
TEST_CASE("a thousand seeds with all settings: part 3") {
  CheckSetting(kAllTogether, Seeds(125, 2));
}
TEST_CASE("a thousand seeds with all settings: part 4") {
  CheckSetting(kAllTogether, Seeds(125, 3));
}
TEST_CASE("a thousand seeds with all settings: part 5") {
  CheckSetting(kAllTogether, Seeds(125, 4));
}
TEST_CASE("a thousand seeds with all settings: part 6") {
  CheckSetting(kAllTogether, Seeds(125, 5));
}
TEST_CASE("a thousand seeds with all settings: part 7") {
  CheckSetting(kAllTogether, Seeds(125, 6));
}
TEST_CASE("a thousand seeds with all settings: part 8") {
  CheckSetting(kAllTogether, Seeds(125, 7));
}

}  // namespace

}  // namespace ssi::test
