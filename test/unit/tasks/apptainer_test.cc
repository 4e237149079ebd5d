#include "tasks/commands/apptainer.h"

#include <catch2/catch.hpp>

#include "base/strings.h"

namespace ssi::tasks {

TEST_CASE("a container's options end at its image") {
  const auto call = ParseContainerCall(
      SplitAt("-q run -B run -Ba:/b --env=A=1 -e x.sif --overlay y", ' '), {});
  REQUIRE(call);
  CHECK(call->options ==
        Words{"-q", "exec", "-B", "run", "-Ba:/b", "--env=A=1", "-e"});
  CHECK(call->image == "x.sif");
  CHECK(call->command == Words{"--overlay", "y"});
  CHECK(call->is_run);
}

TEST_CASE("other containers are left to Apptainer") {
  for (const char* line :
       {"exec --overlay o x.sif a", "exec -eC x.sif a", "exec instance://x a",
        "exec x.sif", "exec -B", "build x.sif x.def", "--version"}) {
    INFO(line);
    CHECK_FALSE(ParseContainerCall(SplitAt(line, ' '), {}));
  }
  CHECK_FALSE(ParseContainerCall({"run", "x.sif"}, {"SINGULARITY_FAKEROOT=1"}));
}

}  // namespace ssi::tasks
