// Tests the pool file's format. The fixture version-1.pool must never change.
#include "slurm/workers/pool_file.h"

#include <catch2/catch.hpp>

#include "base/files.h"
#include "proto/pool_text.h"
#include "slurm/workers/describe.h"

namespace ssi::workers {
namespace {

std::string Fixture() {
  return ReadFile(std::string(SSI_SOURCE_DIR) +
                  "/test/unit/slurm/workers/version-1.pool")
      .value();
}

TEST_CASE("a pool file of version 1 opens with all its fields") {
  const auto record = ParsePool(Fixture());
  REQUIRE(record);
  CHECK(FormatPool(*record) == Fixture());
  CHECK(record->settings().options(2) == "--comment=caf\xe9");
  const Pool pool(*record, 1790000300);
  CHECK(pool.HandleOf(pool.jobs()[1]).name == "ssi-5eed07a9-5");
  CHECK(proto::PoolSummary(Describe(pool)) ==
        "pool short (paused): 1 starting, 1 submitting, at most 8; 3.0 CPU "
        "hours, 83 % used; paused by the user");
}

TEST_CASE("a pool file may have new fields, but no damage") {
  const auto with = [](const std::string& from, const std::string& to) {
    std::string text = Fixture();
    return ParsePool(text.replace(text.find(from), from.size(), to));
  };
  CHECK(with("host:", "later { x: 1 }\nhost:"));
  CHECK_FALSE(with("5eed07a9", ".."));
  CHECK_FALSE(ParsePool(Fixture().substr(0, Fixture().find("jobs {"))));
  const auto later = with("pool 1", "pool 2");
  REQUIRE_FALSE(later);
  CHECK(later.error().code == ErrorCode::kUnsupported);
}

}  // namespace
}  // namespace ssi::workers
