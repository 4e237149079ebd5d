// Where an ssid is looked for, and which directories are trusted.
#include "base/paths.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <map>
#include <optional>

#include <catch2/catch.hpp>

#include "support/child.h"

namespace ssi {
namespace {

using Catch::Contains;

// Without the variables that say where things are, but those that a test sets.
class Environment {
 public:
  Environment() {
    for (const char* name :
         {"SSI_RUNTIME_DIR", "XDG_RUNTIME_DIR", "SSI_KEY", "SSI_CONTROL",
          "XDG_CONFIG_HOME", "HOME", "SLURM_JOB_ID", "SLURMD_NODENAME"}) {
      const char* value = std::getenv(name);
      before_[name] =
          value == nullptr ? std::nullopt : std::optional<std::string>(value);
      ::unsetenv(name);
    }
  }
  ~Environment() {
    for (const auto& [name, value] : before_) {
      value ? ::setenv(name.c_str(), value->c_str(), 1)
            : ::unsetenv(name.c_str());
    }
  }
  Environment(const Environment&) = delete;
  Environment& operator=(const Environment&) = delete;
  Environment(Environment&&) = delete;
  Environment& operator=(Environment&&) = delete;

 private:
  std::map<std::string, std::optional<std::string>> before_;
};

std::string Common() {
  return fmt::format("/tmp/ssi-{}", ::getuid());
}

TEST_CASE("without a login session the common directory is searched last") {
  Environment environment;
  CHECK(RuntimeDirs().back() == Common());
  CHECK(ControlSocketPaths().back() == Common() + "/control");
}

TEST_CASE("the login session's directory comes first if the user owns it") {
  Environment environment;
  test::TemporaryDirectory directory;
  ::setenv("XDG_RUNTIME_DIR", directory.path().c_str(), 1);
  CHECK(RuntimeDir() == directory.path() + "/ssi");
  CHECK(ControlSocketPath() == directory.path() + "/ssi/control");
  CHECK(RuntimeDirs().back() == Common());
  // `su` hands on that of somebody else. /proc/1 is root's, /proc/self ours.
  const char* others = ::getuid() == 0 ? "/run/user/no-such" : "/proc/1";
  for (const char* foreign : {others, "relative/folder"}) {
    ::setenv("XDG_RUNTIME_DIR", foreign, 1);
    for (const auto& dir : RuntimeDirs()) {
      CHECK(dir.find(foreign) == std::string::npos);
    }
  }
}

TEST_CASE("a Slurm job has its own directory on each machine") {
  Environment environment;
  ::setenv("SLURM_JOB_ID", "12", 1);
  CHECK(RuntimeDirs().back() == Common());  // as salloc leaves its user
  ::setenv("SLURMD_NODENAME", "n1", 1);
  CHECK(RuntimeDirs() == std::vector{Common() + "-slurm-12-n1"});
  ::setenv("SLURMD_NODENAME", std::string(64, 'n').c_str(), 1);
  CHECK(ControlSocketPath().size() < 100);
  ::setenv("SLURMD_NODENAME", "../n1", 1);
  CHECK(RuntimeDirs().back() == Common());
}

TEST_CASE("a path given by the user is the only one searched") {
  Environment environment;
  ::setenv("XDG_RUNTIME_DIR", "/tmp", 1);
  ::setenv("SSI_RUNTIME_DIR", "/a/b", 1);
  CHECK(RuntimeDirs() == std::vector<std::string>{"/a/b"});
  CHECK(ControlSocketPaths() == std::vector<std::string>{"/a/b/control"});
  ::setenv("SSI_CONTROL", "/c", 1);
  CHECK(ControlSocketPaths() == std::vector<std::string>{"/c"});
}

TEST_CASE("the home of the password file serves where HOME is not set") {
  Environment environment;
  auto home = HomeDir();
  if (home) {  // this user may have none
    CHECK(*DefaultKeyPath() == *home + "/.config/ssi/key");
  } else {
    CHECK_THAT(home.error().message, Contains("HOME"));
  }
  CHECK_THAT(HomeNote(), Contains("HOME"));
  ::setenv("HOME", "/h", 1);
  CHECK(*DefaultKeyPath() == "/h/.config/ssi/key");
  CHECK(HomeNote().empty());
}

TEST_CASE("a directory that others can enter is refused with advice") {
  test::TemporaryDirectory directory;
  std::string named = directory.path() + "/named";
  std::string ours = directory.path() + "/ssi";
  for (const auto& path : {named, ours}) {
    REQUIRE(::mkdir(path.c_str(), 0700) == 0);
    CHECK(MakePrivateDir(path));
    REQUIRE(::chmod(path.c_str(), 0755) == 0);
    CHECK_FALSE(MakePrivateDir(path));
  }
  // Only what ssi has made is ours to change.
  CHECK_THAT(MakePrivateDir(ours).error().message, Contains("chmod 700"));
  CHECK_THAT(MakePrivateDir(named).error().message,
             !Contains("chmod") && Contains(named + "/ssi"));
  std::string link = directory.path() + "/link";
  REQUIRE(::symlink("/", link.c_str()) == 0);
  CHECK_FALSE(CheckPrivateDir(link));
}

}  // namespace
}  // namespace ssi
