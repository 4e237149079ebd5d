#include "tasks/home/line_warnings.h"

#include <catch2/catch.hpp>

namespace ssi::tasks {

TEST_CASE("a warning about /tmp calls a submitted job by its id") {
  CallerPaths caller;
  caller.working_directory = caller.home = "/home/user";
  const auto warnings = LineWarnings(caller, true)
                            .Check({1, 0, 1, "./job.sh /tmp/out", "job 12"});
  REQUIRE(warnings.size() == 1);
  CHECK_THAT(warnings[0], Catch::StartsWith("job 12 names /tmp/out, "));
}

}  // namespace ssi::tasks
