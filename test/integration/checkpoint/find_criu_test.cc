// Tests how criu is chosen, using fakes that only print a version.
#include "checkpoint/criu/find_criu.h"

#include <sys/stat.h>

#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "support/child.h"

namespace ssi::checkpoint {
namespace {

namespace fs = std::filesystem;

void WriteProgram(const fs::path& path, const std::string& body) {
  fs::create_directories(path.parent_path());
  std::ofstream(path) << "#!/bin/sh\n" << body << '\n';
  fs::permissions(path, fs::perms::owner_all);
}

void PlayCriu(const fs::path& path, const std::string& version) {
  WriteProgram(path, "echo 'Version: " + version + "'");
}

// A variable of this process, as before when it goes.
class Variable {
 public:
  Variable(const char* name, const std::string& value) : name_(name) {
    if (const char* old = std::getenv(name)) {
      old_ = old;
    }
    ::setenv(name, value.c_str(), 1);
  }
  ~Variable() { old_ ? ::setenv(name_, old_->c_str(), 1) : ::unsetenv(name_); }
  Variable(const Variable&) = delete;
  Variable& operator=(const Variable&) = delete;
  Variable(Variable&&) = delete;
  Variable& operator=(Variable&&) = delete;

 private:
  const char* name_;
  std::optional<std::string> old_;
};

TEST_CASE("the version of criu is read from what it prints", "[criu]") {
  CHECK(ParseCriuVersion("Version: 4.2.1\n") == CriuVersion{4, 2, 1});
  CHECK(ParseCriuVersion("Version: 4.1\nGitID: v4.1\n") ==
        CriuVersion{4, 1, 0});
  CHECK(ParseCriuVersion("Version: 10.0") > kOldestCriu);
  CHECK(ParseCriuVersion("Version: 3.17.1") < kOldestCriu);
  CHECK_FALSE(ParseCriuVersion(""));
  CHECK_FALSE(ParseCriuVersion("Version: 4"));
  CHECK_FALSE(ParseCriuVersion("Version: new"));
  CHECK(ToText({4, 1, 0}) == "4.1");
  CHECK(ToText({4, 2, 1}) == "4.2.1");
}

TEST_CASE("SSI_CRIU takes precedence over the built criu, and that over PATH",
          "[criu]") {
  test::TemporaryDirectory directory;
  fs::path root = directory.path();
  Variable cache("XDG_CACHE_HOME", root / "cache");
  Variable path("PATH", root / "bin");
  Variable named("SSI_CRIU", "");
  PlayCriu(root / "bin/criu", "4.3");
  auto found = FindCriu();
  REQUIRE(found);
  CHECK(found->path == root / "bin/criu");

  PlayCriu(root / "cache/ssi/criu-4.2/criu", "4.2");
  PlayCriu(root / "cache/ssi/criu-4.2.1/criu", "4.2.1");
  found = FindCriu();
  REQUIRE(found);
  CHECK(found->path == root / "cache/ssi/criu-4.2.1/criu");
  CHECK(found->version == CriuVersion{4, 2, 1});

  PlayCriu(root / "mine", "4.2");
  ::setenv("SSI_CRIU", (root / "mine").c_str(), 1);
  found = FindCriu();
  REQUIRE(found);
  CHECK(found->path == root / "mine");
  // A person has named it: nothing else is taken in its place.
  PlayCriu(root / "mine", "4.1.1");
  found = FindCriu();
  REQUIRE_FALSE(found);
  CHECK_THAT(found.error().message, Catch::Contains("SSI_CRIU") &&
                                        Catch::Contains("4.1.1") &&
                                        Catch::Contains("4.2 or newer"));
}

TEST_CASE("a criu that is too old is named, with what to do", "[criu]") {
  test::TemporaryDirectory directory;
  fs::path root = directory.path();
  Variable cache("XDG_CACHE_HOME", root / "cache");
  Variable path("PATH", root / "bin");
  Variable named("SSI_CRIU", "");
  PlayCriu(root / "bin/criu", "3.17.1");
  auto found = FindCriu();
  if (found) {
    // This machine has one where administrators install it.
    CHECK(found->path.find("/sbin/") != std::string::npos);
    return;
  }
  CHECK_THAT(found.error().message,
             Catch::Contains("3.17.1") && Catch::Contains("ssictl get-criu"));
}

}  // namespace
}  // namespace ssi::checkpoint
