#include "fs/away/served_file.h"

#include <algorithm>
#include <cerrno>
#include <map>
#include <random>
#include <string>
#include <vector>

#include <catch2/catch.hpp>

namespace ssi {
namespace {

using Question = ServedFile::Question;

// Fakes for both sides: a kernel that records the reply to each request, and a
// file owner that answers on demand.
class World : public ServedFile::Callbacks {
 public:
  void Ask(const Question& question) override { asked.push_back(question); }
  void Give(ServedFile::Request to,
            const std::vector<std::string_view>& pieces) override {
    std::string all;
    for (const auto& piece : pieces) {
      all += piece;
    }
    CHECK(got.emplace(to, all).second);
  }
  void GivePosition(ServedFile::Request to, std::uint64_t position) override {
    CHECK(got.emplace(to, std::to_string(position)).second);
  }
  void Fail(ServedFile::Request to, int error) override {
    CHECK(got.emplace(to, "errno " + std::to_string(error)).second);
  }

  // The bytes of the file for one of the questions.
  void Answer(ServedFile& file, std::size_t which) {
    const Question question = asked.at(which);
    asked.erase(asked.begin() + static_cast<std::ptrdiff_t>(which));
    const FileRange& range = question.range;
    file.Reply(question.id, {0, range.offset < bytes.size()
                                    ? bytes.substr(range.offset, range.size)
                                    : ""});
  }
  void AnswerAll(ServedFile& file) {
    while (!asked.empty()) {
      Answer(file, 0);
    }
  }

  std::string bytes;
  std::vector<Question> asked;
  std::map<ServedFile::Request, std::string> got;
};

std::string Text(std::size_t size) {
  std::string text(size, '\0');
  std::ranges::generate(text, [n = 0U]() mutable {
    n = n * 1664525 + 1013904223;
    return static_cast<char>(n >> 24);
  });
  return text;
}

TEST_CASE("a served file returns cached bytes at once and requests the rest") {
  World world;
  world.bytes = Text(300'000);
  ServedFile file(world, world.bytes.size(), world.bytes.substr(0, 10'000));
  file.Read(1, {0, 4096});
  CHECK(world.got.at(1) == world.bytes.substr(0, 4096));
  file.Read(2, {8192, 4096});
  CHECK(!world.got.contains(2));
  world.AnswerAll(file);
  CHECK(world.got.at(2) == world.bytes.substr(8192, 4096));
  // Who reads on in order finds the rest there.
  file.Read(3, {12'288, 131'072});
  CHECK(world.got.at(3) == world.bytes.substr(12'288, 131'072));
}

TEST_CASE("a served file ends where its bytes end") {
  World world;
  world.bytes = Text(5000);
  ServedFile file(world, 5000, "");
  file.Read(1, {4096, 4096});
  file.Read(2, {8192, 4096});
  CHECK(world.got.at(2).empty());
  world.AnswerAll(file);
  CHECK(world.got.at(1) == world.bytes.substr(4096));
  // It has become shorter.
  ServedFile shorter(world, 300'000, "");
  shorter.Read(3, {0, 8192});
  world.AnswerAll(shorter);
  CHECK(world.got.at(3) == world.bytes);
  shorter.Read(4, {16'384, 4096});
  CHECK(world.got.at(4).empty());
}

TEST_CASE("each request to a served file is answered once, whatever happens") {
  World world;
  world.bytes = Text(1'000'000);
  ServedFile file(world, world.bytes.size(), "");
  file.Read(1, {0, 4096});
  file.Read(2, {900'000, 4096});
  file.Seek(3, 17, SEEK_HOLE);
  const auto ask_for = [&world](auto which) {
    return *std::ranges::find_if(world.asked, which);
  };
  const auto seek = ask_for(
      [](const Question& one) { return one.kind == Question::Kind::kSeek; });
  CHECK(seek.range.offset == 17);
  file.Reply(seek.id, {0, "", 1'000'000});
  file.Reply(seek.id, {0, "", 5});
  CHECK(world.got.at(3) == "1000000");
  const auto first =
      ask_for([](const Question& one) { return one.range.offset == 0; });
  file.Reply(first.id, {EIO});
  CHECK(world.got.at(1) == "errno 5");
  CHECK(!world.got.contains(2));
  file.Seek(4, 0, SEEK_DATA);
  file.End(ENODEV);
  CHECK(world.got.at(2) == "errno 19");
  CHECK(world.got.at(4) == "errno 19");
}

TEST_CASE("a served file returns the right bytes for any order of events") {
  for (unsigned seed = 1; seed <= 30; ++seed) {
    INFO("seed " << seed);
    std::mt19937 random(seed);
    const auto below = [&random](std::uint64_t most) {
      return random() % most;
    };
    World world;
    world.bytes = Text(below(4'000'000) + 1);
    ServedFile file(world, world.bytes.size(),
                    world.bytes.substr(0, below(40'000)));
    std::map<ServedFile::Request, FileRange> reads;
    std::uint64_t in_order = 0;
    for (ServedFile::Request by = 1; by <= 300; ++by) {
      const bool jumps = below(6) == 0;
      const FileRange read{
          (jumps ? below(world.bytes.size()) : in_order) & ~4095ULL,
          4096 * (1 + below(32))};
      in_order = read.end();
      reads[by] = read;
      file.Read(by, read);
      while (!world.asked.empty() && below(3) != 0) {
        world.Answer(file, below(world.asked.size()));
      }
    }
    while (!world.asked.empty()) {
      world.Answer(file, below(world.asked.size()));
    }
    for (const auto& [by, read] : reads) {
      INFO(read.offset << " and " << read.size);
      REQUIRE(world.got.contains(by));
      CHECK(world.got.at(by) ==
            (read.offset < world.bytes.size()
                 ? world.bytes.substr(read.offset, read.size)
                 : ""));
    }
  }
}

TEST_CASE("sequential reads hit the read-ahead, and no byte is fetched twice") {
  World world;
  world.bytes = Text(20'000'000);
  ServedFile file(world, world.bytes.size(), "");
  std::uint64_t asked = 0;
  int waited = 0;
  for (std::uint64_t at = 0; at < world.bytes.size(); at += 131'072) {
    file.Read(1 + at, {at, 131'072});
    waited += world.got.contains(1 + at) ? 0 : 1;
    for (const auto& question : world.asked) {
      asked += question.range.size;
    }
    world.AnswerAll(file);
    REQUIRE(world.got.contains(1 + at));
  }
  CHECK(asked == world.bytes.size());
  CHECK(waited < 5);  // of 153
}

}  // namespace
}  // namespace ssi
