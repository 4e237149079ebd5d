#include "proto/key_line.h"

#include <algorithm>

#include <catch2/catch.hpp>

#include "base/unique_fd.h"

namespace ssi::proto {
namespace {

Result<Key> ReadFromPipe(const std::string& text, bool stays_open = false) {
  auto pipe = MakePipe();
  REQUIRE(pipe);
  REQUIRE(WriteAll(pipe->in.get(), text.data(), text.size()));
  if (!stays_open) {
    pipe->in.Reset();
  }
  return ReadKeyLine(pipe->out.get(), "standard input");
}

TEST_CASE("a key goes through a pipe as a line", "[proto]") {
  auto key = Key::Random();
  REQUIRE(key);
  const std::string line = KeyLine(*key);
  // Nobody has to close the pipe, and what follows is not read.
  for (const std::string& text :
       {line, line + "more", line.substr(0, 64) + "\r\n"}) {
    auto read = ReadFromPipe(text, true);
    REQUIRE(read);
    CHECK(std::ranges::equal(read->bytes(), key->bytes()));
  }
  CHECK(ReadFromPipe(line.substr(0, 64)));
}

TEST_CASE("an invalid key line is refused without being echoed", "[proto]") {
  const std::string digits(63, 'a');
  for (const char* end : {"", "\n", "aa\n", "g\n", " \n", "aaaaaaaaaaaaaaaa"}) {
    auto key = ReadFromPipe(digits + end);
    REQUIRE_FALSE(key);
    CHECK(key.error().code == ErrorCode::kInvalid);
    CHECK(key.error().message.find("aaaa") == std::string::npos);
  }
}

}  // namespace
}  // namespace ssi::proto
