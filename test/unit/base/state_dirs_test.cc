// Which part of SSI_STATE_DIR is used when others can write to it.
#include "base/state_dirs.h"

#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>

#include <catch2/catch.hpp>

#include "base/paths.h"
#include "support/child.h"
#include "support/environment.h"

namespace ssi {
namespace {

struct GroupDirectory {
  GroupDirectory() { Make("", 02775); }

  void Make(const std::string& part, mode_t mode) const {
    std::filesystem::create_directories(state + part);
    REQUIRE(::chmod((state + part).c_str(), mode) == 0);
  }

  test::TemporaryDirectory top;
  std::string state = top.path() + "/project";
  std::string private_part = fmt::format("{}/ssi-{}", state, ::geteuid());
  test::Environment home{"XDG_STATE_HOME", top.path()};
  test::Environment chosen{kStateDirVariable, state};
};

TEST_CASE_METHOD(GroupDirectory, "a user's own state directory is used whole") {
  Make("", 0755);
  CHECK(UseStateDir() == state);
}

TEST_CASE_METHOD(GroupDirectory, "a group's directory gets a private part") {
  CHECK(UseStateDir() == private_part);
  CHECK(CheckPrivateDir(private_part));
  CHECK(UseStateDir(private_part) == private_part);
  CHECK_THAT(AllStateDirs(), Catch::VectorContains(private_part));
  Make("", 0755);
  CHECK(UseStateDir() == private_part);  // its queue is there
}

TEST_CASE_METHOD(GroupDirectory, "stored state stays in use while it is safe") {
  Make("/queue", 0700);
  CHECK(UseStateDir() == state);
  Make("/workers/programs", 0775);
  CHECK(UseStateDir() == private_part);
  CHECK_THAT(AllStateDirs(), Catch::VectorContains(state));
  CHECK(IgnoredState().empty());
  Make("/queue", 0770);
  CHECK_THAT(IgnoredState().at(0), Catch::Contains("chmod -R go-rwx"));
}

TEST_CASE_METHOD(GroupDirectory, "what another user has put there is refused") {
  if (::geteuid() != 0) {
    test::SkipTest("only root can give a file away");
  }
  constexpr uid_t kOther = 4711;
  Make("/own", 0700);
  std::filesystem::create_symlink("own", state + "/link");
  CHECK(CheckTrusted(state + "/link"));
  REQUIRE(::lchown((state + "/link").c_str(), kOther, kOther) == 0);
  CHECK(!CheckTrusted(state + "/link"));
  Make("/ssi-0", 0700);
  REQUIRE(::chown(private_part.c_str(), kOther, kOther) == 0);
  CHECK_THAT(UseStateDir().error().message, Catch::Contains("another user"));
}

}  // namespace
}  // namespace ssi
