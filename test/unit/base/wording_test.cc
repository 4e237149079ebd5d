#include "base/wording.h"

#include <regex>
#include <utility>

#include <catch2/catch.hpp>

namespace ssi {
namespace {

TEST_CASE("advice names only what the typed command has") {
  const auto remedy = static_cast<Remedy>(
      GENERATE(range(0, std::to_underlying(Remedy::kStateDirectory) + 1)));
  const std::string submitted(AdviceFor(remedy, TypedCommand::kSsibatch));
  CAPTURE(submitted);
  CHECK_FALSE(AdviceFor(remedy, TypedCommand::kSsirun).empty());
  CHECK_FALSE(
      AdviceFor(remedy, TypedCommand::kSsirunDirect).contains("--rollback"));
  CHECK_FALSE(std::regex_search(
      submitted, std::regex("ssirun|the command|[^y] --(?!ssi-)")));
}

}  // namespace
}  // namespace ssi
