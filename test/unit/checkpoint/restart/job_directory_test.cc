#include "checkpoint/restart/job_directory.h"

#include <stdlib.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "support/child.h"

namespace ssi {
namespace {

namespace fs = std::filesystem;

TEST_CASE("a job's directory is removed with it and recreated for a restart") {
  test::TemporaryDirectory directory;
  const std::string path = directory.path() + "/a/ssi-job-1";
  {
    auto made = JobDirectory::MakeAgain(path);
    REQUIRE(made);
    std::ofstream(path + "/file") << "text";
    JobDirectory moved = *std::move(made);
    CHECK(moved.path() == path);
    CHECK(fs::exists(path + "/file"));
    // As Go and conda leave theirs.
    fs::create_directories(path + "/closed/below");
    fs::permissions(path + "/closed", fs::perms::none);
  }
  CHECK_FALSE(fs::exists(path));

  // What a killed relay has left may be needed.
  fs::create_directories(path);
  fs::permissions(path, fs::perms::owner_all);
  std::ofstream(path + "/left") << "text";
  {
    auto again = JobDirectory::MakeAgain(path);
    REQUIRE(again);
    CHECK(fs::exists(path + "/left"));
  }
  CHECK_FALSE(fs::exists(path));

  // A manifest may be damaged.
  fs::create_directory(directory.path() + "/precious");
  CHECK_FALSE(JobDirectory::MakeAgain(directory.path() + "/precious"));
  CHECK(fs::exists(directory.path() + "/precious"));
}

TEST_CASE("a new or locked job directory is kept") {
  test::TemporaryDirectory directory;
  const char* before = std::getenv("TMPDIR");
  const std::string usual = before == nullptr ? "/tmp" : before;
  ::setenv("TMPDIR", directory.path().c_str(), 1);
  fs::create_directory(directory.path() + "/ssi-job-new");
  auto one = JobDirectory::Make();
  auto other = JobDirectory::Make();
  ::setenv("TMPDIR", usual.c_str(), 1);
  REQUIRE((one && other));
  CHECK(fs::exists(one->path()));
  CHECK(fs::exists(other->path()));
  CHECK(fs::exists(directory.path() + "/ssi-job-new"));
}

}  // namespace
}  // namespace ssi
