// Tests which paths a running job needs, on a node that sees different files.
#include "checkpoint/files/needed_files.h"

#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "fs/shared/answer_question.h"
#include "integration/checkpoint/snapshot_subject.h"
#include "support/child.h"

namespace ssi::checkpoint {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;
namespace fs = std::filesystem;

constexpr auto kLimit = 20s;

// A shell that has opened files as `redirections` say, and waits.
class Program {
 public:
  Program(const std::string& directory, const std::string& redirections)
      : child_(Options(directory, redirections)) {
    REQUIRE(test::Eventually([&] { return fs::exists(directory + "/ready"); },
                             kLimit));
  }
  [[nodiscard]] HostPid pid() const { return HostPid{child_.pid()}; }

 private:
  static test::Spawn Options(const std::string& directory,
                             const std::string& redirections) {
    test::Spawn spawn;
    spawn.directory = directory;
    spawn.command = {"bash", "-c",
                     "exec " + redirections + "; : > ready; kill -STOP $$"};
    return spawn;
  }
  test::Child child_;
};

NeededFiles Ask(const Program& program,
                const std::vector<std::string>& left_out = {}) {
  const std::array pids{program.pid()};
  auto needed = NeededFiles::Ask(pids, left_out, kLimit);
  REQUIRE(needed);
  return *std::move(needed);
}

std::set<std::string> PathsOf(const FileQuestion& question) {
  std::set<std::string> paths;
  for (const auto& file : question.files()) {
    paths.insert(file.path());
  }
  return paths;
}

TEST_CASE("a node with the same files is no obstacle") {
  test::TemporaryDirectory directory;
  std::ofstream(directory.path() + "/in") << "text";
  fs::create_directory(directory.path() + "/tmp");
  const Program program(directory.path(),
                        "3<in 4>out 5>tmp/own 7</dev/urandom");
  const NeededFiles needed = Ask(program, {directory.path() + "/tmp"});
  const auto paths = PathsOf(needed.question());
  CHECK(paths.contains(directory.path()));
  CHECK(paths.contains(directory.path() + "/in"));
  CHECK(paths.contains(directory.path() + "/out"));
  CHECK(paths.contains("/dev/urandom"));
  CHECK_FALSE(paths.contains(directory.path() + "/tmp/own"));

  auto answer = AnswerFileQuestion(needed.question(), kLimit);
  REQUIRE(answer);
  auto comparison = needed.Compare(*answer, "n2", kLimit);
  REQUIRE(comparison);
  CHECK(comparison->obstacles.empty());
  CHECK(comparison->other_programs.empty());
}

// Each node has its own.
TEST_CASE("a job working in the root directory needs only that it exists") {
  test::Spawn spawn;
  spawn.directory = "/";
  spawn.command = {"sleep", "60"};
  const test::Child child(spawn);
  const std::array pids{HostPid{child.pid()}};
  REQUIRE(test::Eventually([&] { return test::NameOf(child.pid()) == "sleep"; },
                           kLimit));
  auto needed = NeededFiles::Ask(pids, {}, kLimit);
  REQUIRE(needed);
  for (const auto& file : needed->question().files()) {
    CHECK((file.path() != "/" || file.need() == AskedFile::THERE));
  }
  CHECK(PathsOf(needed->question()).contains("/"));
}

TEST_CASE("a job is told which of its files a node does not see") {
  test::TemporaryDirectory directory;
  const Program program(directory.path(), "4>out");
  const NeededFiles needed = Ask(program);
  // A node that has nothing at all.
  FileAnswer answer;
  for (int i = 0; i < needed.question().files_size(); ++i) {
    answer.add_files();
  }
  auto comparison = needed.Compare(answer, "n2", kLimit);
  REQUIRE(comparison);
  CHECK_THAT(comparison->obstacles,
             Catch::VectorContains(
                 fmt::format("n2 does not see {}/out (process {}, bash): open "
                             "files must be visible on all nodes",
                             directory.path(), Raw(program.pid()))));
  // Its program and libraries can be carried along.
  const auto& programs = comparison->other_programs;
  CHECK(std::any_of(programs.begin(), programs.end(), [](const auto& path) {
    return fs::path(path).filename() == "bash";
  }));
  CHECK(std::any_of(programs.begin(), programs.end(), [](const auto& path) {
    return path.find("libc") != std::string::npos;
  }));

  answer.add_files();
  CHECK_FALSE(needed.Compare(answer, "n2", kLimit));
}

TEST_CASE("a home supervisor inquires from within its job's namespaces") {
  // Skipped where there is none, before anything is made.
  REQUIRE(test::InSpace([] { return "made"; }) == "made");
  test::TemporaryDirectory directory;
  CHECK(test::InSpace([&]() -> std::string {
          const Program program(directory.path(), "4>out");
          const std::array pids{program.pid()};
          auto needed = NeededFiles::Ask(pids, {}, kLimit);
          auto answer = needed ? AnswerFileQuestion(needed->question(), kLimit)
                               : std::unexpected(needed.error());
          auto comparison = answer ? needed->Compare(*answer, "n2", kLimit)
                                   : std::unexpected(answer.error());
          if (!comparison) {
            return comparison.error().message;
          }
          return fmt::format("{} hindrances", comparison->obstacles.size());
        }) == "0 hindrances");
  CHECK(std::distance(fs::directory_iterator(directory.path()), {}) == 2);
}

TEST_CASE("a bound socket's path is a needed file") {
  test::SkipTestWithout("python3");
  test::TemporaryDirectory directory;
  const std::string name = directory.path() + "/socket";
  test::Spawn spawn;
  spawn.directory = directory.path();
  spawn.command = {"python3", "-c",
                   "import os, signal, socket\n"
                   "s = socket.socket(socket.AF_UNIX)\n"
                   "s.bind('socket')\n"
                   "s.listen()\n"
                   "signal.pause()\n"};
  const test::Child child(spawn);
  REQUIRE(test::Eventually([&] { return fs::exists(name); }, kLimit));
  const std::array pids{HostPid{child.pid()}};
  auto needed = NeededFiles::Ask(pids, {}, kLimit);
  REQUIRE(needed);
  CHECK(PathsOf(needed->question()).contains(name));
}

}  // namespace
}  // namespace ssi::checkpoint
