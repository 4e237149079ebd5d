// The file that another batch can begin with.
#include "tasks/batch/failed_lines.h"

#include <unistd.h>

#include <fstream>

#include <catch2/catch.hpp>

#include "support/child.h"

namespace ssi::batch {
namespace {

TEST_CASE("failed lines are written at once, and no file remains without any") {
  test::TemporaryDirectory directory;
  std::string path = directory.path() + "/failed";
  std::ofstream(path) << "of an earlier batch\n";
  {
    auto lines = FailedLines::Open(path, directory.path() + "/lines");
    REQUIRE(lines);
    REQUIRE(lines->Clear());
    CHECK(test::ReadAllOf(path) == "");
    CHECK(lines->Add("exit 3"));
    CHECK(test::ReadAllOf(path) == "exit 3\n");
  }
  CHECK(test::ReadAllOf(path) == "exit 3\n");
  { REQUIRE(FailedLines::Open(path, "-").value().Clear()); }
  CHECK(::access(path.c_str(), F_OK) != 0);
}

TEST_CASE("the lines that are to run are not overwritten") {
  test::TemporaryDirectory directory;
  std::string path = directory.path() + "/lines";
  std::ofstream(path) << "true\n";
  CHECK_FALSE(FailedLines::Open(directory.path() + "/./lines", path));
  CHECK(test::ReadAllOf(path) == "true\n");
}

TEST_CASE("two batches do not have the same file") {
  test::TemporaryDirectory directory;
  const std::string path = directory.path() + "/failed";
  {
    auto lines = FailedLines::Open(path, "-");
    REQUIRE(lines);
    REQUIRE(lines->Add("exit 3"));
    CHECK_FALSE(FailedLines::Open(path, "-"));
    CHECK(test::ReadAllOf(path) == "exit 3\n");
  }
  CHECK(FailedLines::Open(path, "-"));
}

TEST_CASE("a special file such as /dev/null is not removed") {
  { REQUIRE(FailedLines::Open("/dev/null", "-")); }
  CHECK(::access("/dev/null", F_OK) == 0);
}

}  // namespace
}  // namespace ssi::batch
