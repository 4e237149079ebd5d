// Tests `ssictl check --long` on a simulated older kernel.
#include <cstdlib>

#include <catch2/catch.hpp>

#include "check_support.h"
#include "node/check/check.h"
#include "support/child.h"

namespace ssi {
namespace {

using test::Find;
using test::ScopedProbeOverride;

TEST_CASE("an older kernel's killable waits are judged by a long trial",
          "[check]") {
  test::TemporaryDirectory cache;
  REQUIRE(::setenv("XDG_CACHE_HOME", cache.path().c_str(), 1) == 0);
  {
    ScopedProbeOverride forced("-mended_waits");
    auto before = Find(RunChecks(), "wait_killable");
    CHECK(before.state == CheckResult::kDegraded);
    CHECK(before.detail.find("may execute a call twice") != std::string::npos);
    CHECK(before.detail.find("ssictl check --long") != std::string::npos);

    REQUIRE(RunLongChecks());
    auto after = Find(RunChecks(), "wait_killable");
    INFO(after.detail);
    CHECK(after.state == CheckResult::kOk);
  }
  {
    ScopedProbeOverride forced("-mended_waits,-single_calls");
    REQUIRE(RunLongChecks());
    auto after = Find(RunChecks(), "wait_killable");
    CHECK(after.state == CheckResult::kDegraded);
    CHECK(after.detail.find("executed a call twice") != std::string::npos);
  }
  CHECK(Find(RunChecks(), "wait_killable").state == CheckResult::kOk);
  ::unsetenv("XDG_CACHE_HOME");
}

}  // namespace
}  // namespace ssi
