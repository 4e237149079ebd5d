#include "checkpoint/undo/log/repeated_output.h"

#include <random>

#include <catch2/catch.hpp>
#include <fmt/format.h>

#include "support/seed.h"

namespace ssi::undo {
namespace {

RepeatedOutput MatcherFor(const std::string& log, const Extents& own) {
  return {own, [log](const Extent& extent) {
            return log.substr(extent.offset, extent.length);
          }};
}

RepeatedOutput MatcherFor(const std::string& log) {
  return MatcherFor(log, {{0, log.size()}});
}

TEST_CASE("each of the job's own lines is omitted once and in any order") {
  auto repeats = MatcherFor("a\nb\na\nc\n", {{0, 2}, {6, 2}});
  CHECK(repeats.Filter("c\nb\n") == "b\n");
  CHECK(repeats.Remaining() == Extents{{0, 2}});
  CHECK(repeats.Filter("a\na\n") == "a\n");
  CHECK(repeats.done());
}

TEST_CASE("an omitted append ends where the log has its data") {
  auto repeats = MatcherFor("a\nb\nother\ncd\n", {{0, 4}, {10, 3}});
  CHECK(repeats.FilterAppend("b\n").end == 4);
  CHECK(repeats.FilterAppend("c").end == 11);
  CHECK(repeats.FilterAppend("d\n").end == 13);
  CHECK(repeats.FilterAppend("a\n").end == 2);
}

TEST_CASE("a new line that begins or ends like an old one stays whole") {
  auto repeats = MatcherFor("energy: 1\n2\n");
  CHECK(repeats.Filter("energy: ") == "");
  CHECK(repeats.Filter("2\n") == "energy: 2\n");
  CHECK(repeats.Filter("step ") == "step ");
  CHECK(repeats.Filter("2\n") == "2\n");
}

TEST_CASE("a line that the job left unfinished is completed") {
  CHECK(MatcherFor("one\nthr").Filter("one\nthree\n") == "ee\n");
  // Here its end would no longer follow its start.
  CHECK(MatcherFor("at 1\none\nthr").Filter("at 2\none\nthree\n") ==
        "at 2\nthree\n");
}

TEST_CASE("what the log has lost is written again") {
  CHECK(MatcherFor("a\n", {{0, 4}}).Filter("a\nb\n") == "b\n");
}

TEST_CASE("lines that differ in each run do not end the matching") {
  std::string first;
  std::string second;
  std::string expected;
  for (int i = 0; i < 3000; ++i) {
    first += fmt::format("result {}\n{:200} s\n", i, i);
    second += fmt::format("result {}\n{:200} ms\n", i, i);
    expected += fmt::format("{:200} ms\n", i);
  }
  CHECK((MatcherFor(first).Filter(second) == expected));
}

TEST_CASE("a deterministic job's output is neither lost nor doubled") {
  std::mt19937 random(test::TestSeed());
  for (int round = 0; round < 200; ++round) {
    CAPTURE(round);
    const std::size_t line_length = std::size_t{2} << random() % 14;
    const std::size_t max_write = std::size_t{4} << random() % 13;
    std::string output(round % 20 == 0 ? 300'000 : 12'000, '\0');
    for (char& byte : output) {
      byte =
          static_cast<char>(random() % line_length == 0 ? '\n' : random() % 2);
    }
    // The neighbour writes the same kind of data.
    const std::size_t killed_at = random() % output.size();
    std::string log;
    Extents own;
    for (std::size_t at = 0; at < killed_at; at += own.back().length) {
      log += output.substr(at, random() % 9);
      own.push_back(
          {log.size(), std::min(1 + random() % max_write, killed_at - at)});
      log += output.substr(at, own.back().length);
    }
    auto repeats = MatcherFor(log, own);
    std::string written;
    for (std::size_t at = 0; at < output.size();) {
      const std::string part = output.substr(at, 1 + random() % max_write);
      written += repeats.Filter(part);
      at += part.size();
      if (random() % output.size() < 3 * part.size()) {  // another restart
        repeats = MatcherFor(log, repeats.Remaining());
      }
    }
    REQUIRE((written == output.substr(killed_at)));
  }
}

}  // namespace
}  // namespace ssi::undo
