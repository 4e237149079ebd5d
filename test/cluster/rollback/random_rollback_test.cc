// Jobs are killed and rolled back beside other writers. The drivers are in
// Python, so that the virtual machines can run them too; see seeds.py.
#include <cstdlib>
#include <string>

#include <catch2/catch.hpp>

#include "cluster/rollback/driver.h"
#include "support/child.h"
#include "support/seed.h"

namespace ssi::test {
namespace {

TEST_CASE("checkpoints do not disturb random file changes", "[sample]") {
  CheckDriver("seeds.py", {"1-6", "--no-kill"});
}

TEST_CASE("random file changes are rolled back for a few seeds", "[sample]") {
  CheckDriver("seeds.py", {"1-12"});
}

TEST_CASE("random file changes are rolled back for many seeds") {
  const unsigned long first = TestSeed();
  const char* range = std::getenv("SSI_ROLLBACK_SEEDS");
  CheckDriver("seeds.py", {range != nullptr ? range
                                            : std::to_string(first) + "-" +
                                                  std::to_string(first + 499)});
}

// Half of the seeds work in a shared directory.
TEST_CASE("random changes on a guest's fast paths are rolled back") {
  const unsigned long first = TestSeed();
  CheckDriver("seeds.py",
              {std::to_string(first) + "-" + std::to_string(first + 99),
               "--fast-paths"});
}

TEST_CASE("eight real jobs in one directory are restarted") {
  for (const char* program : {"sqlite3", "make", "g++", "ar", "xz", "perl"}) {
    SkipTestWithout(program);
  }
  CheckDriver("eight_jobs.py", {std::to_string(TestSeed())});
}

}  // namespace
}  // namespace ssi::test
