#include "checkpoint/checkpoint_options.h"

#include <catch2/catch.hpp>

namespace ssi {
namespace {

using namespace std::chrono_literals;

TEST_CASE("a restarted job keeps its checkpoint settings") {
  CheckpointOptions first;
  first.every = 30s;
  first.save = {"/data"};
  first.on_loss = OnLoss::kRestart;
  const auto settings = SettingsOf(first, std::nullopt);
  CHECK(Nanos(settings.every()) == 30s);
  CHECK(settings.keep() == 3);
  CHECK(settings.save_limit() == std::uint64_t{1} << 30);
  CHECK(settings.goes_back());

  CHECK(SettingsOf({}, settings).SerializeAsString() ==
        settings.SerializeAsString());

  CheckpointOptions other;
  other.every = 0s;
  other.keep = 7;
  other.save_limit = 0;
  other.on_loss = OnLoss::kFail;
  const auto changed = SettingsOf(other, settings);
  CHECK(changed.every() == 0);
  CHECK(changed.keep() == 7);
  CHECK(changed.save_limit() == 0);
  CHECK_FALSE(changed.goes_back());
  REQUIRE(changed.save_size() == 1);
  CHECK(changed.save(0) == "/data");
}

TEST_CASE("the restart command is quoted for any directory name") {
  CHECK(RestartHint("/saved", 0) == "");
  CHECK(RestartHint("/me/saved_1", 7) ==
        "; `ssirun --restart /me/saved_1 --rollback` resumes from checkpoint "
        "7");
  CHECK(RestartHint("/my 'old' runs/$1", 7)
            .find(R"(--restart '/my '\''old'\'' runs/$1' --rollback)") !=
        std::string::npos);
}

}  // namespace
}  // namespace ssi
