#include "tasks/home/line_warnings.h"

#include <catch2/catch.hpp>

namespace ssi::tasks {

TEST_CASE("a warning about /tmp names the line") {
  CallerPaths caller;
  caller.working_directory = caller.home = "/home/user";
  const auto warnings =
      LineWarnings(caller, true).Check({1, 0, 1, "./job.sh /tmp/out"});
  REQUIRE(warnings.size() == 1);
  CHECK_THAT(warnings[0], Catch::StartsWith("line 1 names /tmp/out, "));
}

}  // namespace ssi::tasks
