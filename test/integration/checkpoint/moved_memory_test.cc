// Tests that after pre-copy a whole job's memory on the target equals the
// source's at the freeze.
#include <cstdlib>

#include <catch2/catch.hpp>

#include "integration/checkpoint/moved_job.h"

namespace ssi::test {
namespace {

const std::string kGuest = std::string(SSI_GUEST_DIR) + "/moving_areas";
constexpr const char* kRight = "exit 0\nworks\nworks\nworks\nPASS\n";

constexpr std::uint64_t kMostImages = std::uint64_t{16} << 20;

TEST_CASE("a job continues on the target with all its memory") {
  // 135: criu asks for pages as it does before Linux 6.7 (its own
  // fault-injection.h).
  if (GENERATE(false, true)) {
    ::setenv("CRIU_FAULT", "135", 1);
  }
  MovedJob job({kGuest, "100"});
  REQUIRE(job.CopyThere() == "");
  ::unsetenv("CRIU_FAULT");
  CHECK(job.SizeOfImages() < kMostImages);
  CHECK(job.Differences() == "");
  CHECK(job.GoOnThere() == kRight);
}

TEST_CASE("a job continues on the source when a migration is aborted") {
  MovedJob job({kGuest, "100"});
  REQUIRE(job.CopyThere() == "");
  CHECK(job.GoOnHere() == kRight);
}

}  // namespace
}  // namespace ssi::test
