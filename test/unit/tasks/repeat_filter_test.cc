// The streamed output of a task that starts again.
#include "tasks/home/repeat_filter.h"

#include <random>

#include <catch2/catch.hpp>

namespace ssi::tasks {

namespace {

TEST_CASE("repeated output is printed once") {
  RepeatFilter filter(100);
  CHECK(filter.Add(0, "one\ntw").data == "one\ntw");
  filter.Restart();
  const auto step = filter.Add(0, "one\ntwo\n");
  CHECK(step.data == "o\n");
  CHECK(step.retracted == 0);
  CHECK(filter.End() == 0);
}

TEST_CASE("a file ends up with the output of the last start") {
  const unsigned seed = GENERATE(range(0U, 300U));
  CAPTURE(seed);
  std::mt19937 random(seed);
  RepeatFilter filter(16);
  std::string output;
  std::string file;
  for (int start = 0; start < 5; ++start) {
    output.resize(random() % (output.size() + 1));  // its checkpoint
    filter.Restart();
    filter.ResumeAt(output.size());
    const std::size_t resumed = output.size();
    for (auto chunks = random() % 12; chunks > 0; --chunks) {
      const std::size_t offset =
          output.size() - random() % (output.size() - resumed + 1);
      for (auto size = 1 + random() % 9; size > 0; --size) {
        output += random() % 30 == 0 ? '!' : "abcd\n"[output.size() % 5];
      }
      const auto step = filter.Add(offset, output.substr(offset));
      REQUIRE(step.retracted <= file.size());
      file.replace(file.size() - step.retracted, step.retracted, step.data);
    }
  }
  file.resize(file.size() - filter.End());
  CHECK(file == output);
}

}  // namespace

}  // namespace ssi::tasks
