#include "checkpoint/manifest.h"

#include <catch2/catch.hpp>

#include "base/version.h"

namespace ssi::checkpoint {
namespace {

using Catch::Contains;

Manifest Sample() {
  Manifest manifest;
  manifest.set_number(12);
  manifest.set_job("n1-7");
  manifest.add_command("sort");
  manifest.add_command("\xff not UTF-8");
  return manifest;
}

TEST_CASE("a manifest is read as it was written") {
  auto read = ReadManifest(WriteManifest(Sample()));
  REQUIRE(read);
  CHECK(read->SerializeAsString() == Sample().SerializeAsString());
}

TEST_CASE("the first line of a manifest describes the file") {
  CHECK_THAT(WriteManifest(Sample()),
             Catch::StartsWith("ssi-checkpoint 5 " SSI_VERSION " "));
}

TEST_CASE("a manifest of a later format names the release that reads it") {
  auto read = ReadManifest("ssi-checkpoint 7 9.4.0 00ff\nwhatever");
  REQUIRE_FALSE(read);
  CHECK(read.error().code == ErrorCode::kUnsupported);
  CHECK_THAT(read.error().message, Contains("restart it with ssi 9.4.0"));
}

TEST_CASE("each damaged byte of a manifest is found") {
  const std::string good = WriteManifest(Sample());
  auto release = good.find(SSI_VERSION);
  for (std::size_t i = 0; i < good.size(); ++i) {
    if (i >= release && i < release + std::string(SSI_VERSION).size()) {
      continue;  // for people
    }
    if (i + 2 == release) {
      continue;  // an earlier format is read alike
    }
    std::string bad = good;
    bad[i] = static_cast<char>(bad[i] ^ 1);
    INFO(i);
    CHECK_FALSE(ReadManifest(bad));
  }
  for (std::size_t size = 0; size < good.size(); ++size) {
    INFO(size);
    CHECK_FALSE(ReadManifest(good.substr(0, size)));
  }
}

}  // namespace
}  // namespace ssi::checkpoint
