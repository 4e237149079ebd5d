// The parts of the page that need no browser (page_model_test.js), and its
// files.
#include <filesystem>

#include <catch2/catch.hpp>

#include "node/web/assets.h"
#include "support/child.h"

namespace ssi::web {
namespace {

TEST_CASE("the page's data model passes its JavaScript tests") {
  test::SkipTestWithout("node");
  test::Spawn spawn;
  spawn.command = {"node", std::string(SSI_SOURCE_DIR) +
                               "/test/unit/node/web/page_model_test.js"};
  auto run = test::RunToEnd(spawn);
  INFO(run.out << run.err);
  CHECK(test::Describe(run.status) == "exit 0");
}

TEST_CASE("all files of the page are in the program") {
  std::size_t files = 0;
  for (const auto& entry : std::filesystem::directory_iterator(
           std::string(SSI_SOURCE_DIR) + "/src/node/web/page")) {
    auto name = entry.path().filename().string();
    if (name == "package.json") {
      continue;  // for node, in the test above
    }
    INFO(name);
    auto asset = FindAsset("/" + name);
    REQUIRE(asset);
    CHECK(asset->contents == test::ReadAllOf(entry.path()));
    CHECK(asset->type != "application/octet-stream");
    ++files;
  }
  CHECK(files > 5);
  CHECK(FindAsset("/")->contents == FindAsset("/index.html")->contents);
  CHECK_FALSE(FindAsset("/package.json"));
  CHECK_FALSE(FindAsset("/../page/index.html"));
  CHECK_FALSE(FindAsset(""));
}

}  // namespace
}  // namespace ssi::web
