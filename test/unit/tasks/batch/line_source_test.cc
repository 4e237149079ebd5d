// Lines of a file, and of a pipe while it is written.
#include "tasks/batch/line_source.h"

#include <fcntl.h>
#include <unistd.h>

#include <fstream>
#include <vector>

#include <catch2/catch.hpp>

#include "support/child.h"

namespace ssi::batch {
namespace {

struct Read {
  std::vector<std::string> lines;
  bool ended = false;
  std::string bad;
  LineSource::Hooks Hooks() {
    return {[this](std::string line) { lines.push_back(std::move(line)); },
            [this] { ended = true; },
            [this](const Error& error) {
              bad = error.message;
            }};
  }
};

TEST_CASE("a file is read at once, whatever its last line ends with") {
  test::TemporaryDirectory directory;
  std::string path = directory.path() + "/lines";
  std::string long_line(200'000, 'x');
  std::ofstream(path) << "one\n\n" << long_line << "\nlast";
  Loop loop;
  auto source = LineSource::Open(loop, path);
  REQUIRE(source);
  Read read;
  (*source)->Begin(read.Hooks());
  CHECK(read.ended);
  CHECK((*source)->is_file());
  CHECK(read.lines == std::vector<std::string>{"one", "", long_line, "last"});
}

TEST_CASE("an unusable input file is an error") {
  Loop loop;
  CHECK_FALSE(LineSource::Open(loop, "/"));
  CHECK_FALSE(LineSource::Open(loop, "/no/such/file"));
  auto empty = LineSource::Open(loop, "/dev/null");
  REQUIRE(empty);
  Read read;
  (*empty)->Begin(read.Hooks());
  CHECK(read.ended);
}

TEST_CASE("a binary file yields no lines and an error that names it") {
  test::TemporaryDirectory directory;
  std::string path = directory.path() + "/lines";
  std::ofstream(path) << "one\n" << std::string(5, '\0') << "\n";
  Loop loop;
  auto source = LineSource::Open(loop, path);
  REQUIRE_FALSE(source);
  CHECK(source.error().message.find(path + ": line 2 ") == 0);
}

TEST_CASE("lines of a pipe come before it ends") {
  int ends[2];
  REQUIRE(::pipe2(ends, O_CLOEXEC) == 0);
  Loop loop;
  auto source =
      LineSource::Open(loop, "/proc/self/fd/" + std::to_string(ends[0]));
  REQUIRE(source);
  ::close(ends[0]);
  Read read;
  (*source)->Begin(read.Hooks());
  REQUIRE(::write(ends[1], "a\n", 2) == 2);
  while (read.lines.empty()) {
    loop.run_one();
  }
  REQUIRE(::write(ends[1], "first\nsec", 9) == 9);
  while (read.lines.size() < 2) {
    loop.run_one();
  }
  CHECK_FALSE(read.ended);
  REQUIRE(::write(ends[1], "ond\n", 4) == 4);
  ::close(ends[1]);
  while (!read.ended) {
    loop.run_one();
  }
  CHECK(read.lines == std::vector<std::string>{"a", "first", "second"});
  CHECK(read.bad == "");
}

}  // namespace
}  // namespace ssi::batch
