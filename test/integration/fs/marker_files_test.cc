#include "fs/shared/marker_files.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "base/unix_socket.h"
#include "support/child.h"

namespace ssi {
namespace {

using namespace std::chrono_literals;
namespace fs = std::filesystem;

constexpr auto kLimit = 10s;

TEST_CASE(
    "a marker file is created in the first writable directory and removed") {
  test::TemporaryDirectory directory;
  {
    auto marks = MarkerFiles::Make(
        {{directory.path() + "/missing", directory.path()}, {"/proc"}, {}},
        kLimit);
    REQUIRE(marks);
    REQUIRE(marks->all().size() == 3);
    REQUIRE(marks->all()[0]);
    CHECK_FALSE(marks->all()[1]);
    CHECK_FALSE(marks->all()[2]);
    const Mark& mark = *marks->all()[0];
    CHECK(fs::path(mark.path).parent_path() == directory.path());
    CHECK(test::ReadAllOf(mark.path) == mark.contents);
    const MarkerFiles moved = *std::move(marks);
    CHECK(fs::exists(mark.path));
  }
  CHECK(fs::is_empty(directory.path()));
  CHECK(::waitpid(-1, nullptr, WNOHANG) < 0);  // no child is left
}

TEST_CASE("the marker file of a killed inquirer is removed") {
  test::TemporaryDirectory directory;
  auto sockets = MakeSocketPair(SOCK_STREAM);
  REQUIRE(sockets);
  const pid_t asker = ::fork();
  if (asker == 0) {
    auto marks = MarkerFiles::Make({{directory.path()}}, kLimit);
    char made = marks && marks->all()[0] ? 'y' : 'n';
    (void)WriteAll(sockets->second.get(), &made, 1);
    (void)::pause();
    ::_exit(0);
  }
  char made = 0;
  REQUIRE(ReadAll(sockets->first.get(), &made, 1));
  CHECK(made == 'y');
  CHECK_FALSE(fs::is_empty(directory.path()));
  ::kill(asker, SIGKILL);
  ::waitpid(asker, nullptr, 0);
  CHECK(
      test::Eventually([&] { return fs::is_empty(directory.path()); }, kLimit));
}

TEST_CASE("stale marker files are removed with the next one") {
  test::TemporaryDirectory directory;
  const std::string old =
      directory.path() + "/" + std::string(kMarkerPrefix) + "old";
  const std::string fresh =
      directory.path() + "/" + std::string(kMarkerPrefix) + "new";
  const std::string data = directory.path() + "/data";
  for (const auto& path : {old, fresh, data}) {
    std::ofstream(path) << "text";
  }
  const timespec then{1'700'000'000, 0};
  const std::array times{then, then};
  for (const auto& path : {old, data}) {
    REQUIRE(::utimensat(AT_FDCWD, path.c_str(), times.data(), 0) == 0);
  }
  REQUIRE(MarkerFiles::Make({{directory.path()}}, kLimit));
  CHECK_FALSE(fs::exists(old));
  CHECK(fs::exists(fresh));
  CHECK(fs::exists(data));
}

}  // namespace
}  // namespace ssi
