// Tests the messages of a node that cannot accept a process.
#include "remote/missing_feature.h"

#include <sys/resource.h>

#include <cerrno>
#include <cstdlib>

#include <catch2/catch.hpp>

#include "migration/compatibility.h"
#include "process/cpu/cpu_features.h"
#include "remote/admission.h"
#include "supervisor/call_payload.h"

namespace ssi {
namespace {

using Catch::Contains;

TEST_CASE("a process id that a node does not give", "[remote]") {
  int tried = 0;
  auto can_make = [&tried](bool can) {
    return [&tried, can] {
      ++tried;
      return can;
    };
  };
  // Nothing is tried for a number that every kernel takes.
  CHECK_FALSE(PidRefusal(HomePid{32767}, 32768, can_make(false)));
  CHECK_FALSE(PidRefusal(HomePid{99999}, 0, can_make(false)));
  CHECK(tried == 0);
  // Linux 6.14 and newer: a sandbox has a range of its own.
  CHECK_FALSE(PidRefusal(HomePid{32768}, 32768, can_make(true)));
  auto reason = PidRefusal(HomePid{32768}, 32768, can_make(false));
  CHECK(tried == 2);
  REQUIRE(reason);
  CHECK_THAT(*reason, Contains("pid 32768") &&
                          Contains("kernel.pid_max is 32768") &&
                          Contains("sysctl -w kernel.pid_max="));
}

// A node of an older kernel, whose first number that it does not give is 1000.
TEST_CASE("a tid that a node cannot provide is refused when home asks",
          "[remote]") {
  ::setenv("SSI_PROBE", "-pids_from_1000", 1);
  migration::Ask ask;
  ask.version = migration::CaptureVersion(supervisor::kPayloadVersion);
  ask.features = CpuFeatures();
  wire::AskDetails details;
  details.set_possible_cpus(1);
  details.set_home_clock(true);
  GuestPolicy policy;
  policy.node = "n2";
  for (auto [highest, refused] :
       {std::pair(0, false), {999, false}, {1000, true}}) {
    details.set_highest_pid(highest);
    auto reason = ReasonToRefuse(ask, details, policy);
    INFO(highest << ": " << reason.value_or("taken"));
    CHECK(reason.has_value() == refused);
    CHECK((!refused || reason->starts_with("it has pid 1000")));
  }
  ::unsetenv("SSI_PROBE");
}

TEST_CASE("other pid allocation failures get a different hint", "[remote]") {
  auto other = ExplainPidError(HomePid{1}, SystemError(EPERM, "clone3"));
  CHECK_THAT(other.message, Contains("ssictl check"));
  auto memory = ExplainPidError(HomePid{1}, SystemError(ENOMEM, "clone3"));
  CHECK_THAT(memory.message, !Contains("ssictl check"));
}

TEST_CASE("locked memory needs a node that allows as much", "[remote]") {
  CHECK_FALSE(MemlockRefusal(0, 0));
  CHECK_FALSE(MemlockRefusal(8 << 20, 8 << 20));
  CHECK_FALSE(MemlockRefusal(std::uint64_t{1} << 40, RLIM_INFINITY));
  auto reason = MemlockRefusal(64 << 20, 8 << 20);
  REQUIRE(reason);
  CHECK_THAT(*reason, Contains("locked 64") &&
                          Contains("the limit there is 8") &&
                          Contains("RLIMIT_MEMLOCK"));
}

}  // namespace
}  // namespace ssi
