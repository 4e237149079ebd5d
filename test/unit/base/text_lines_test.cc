// Text as editors, spreadsheets and other systems save it.
#include "base/text_lines.h"

#include <string>
#include <vector>

#include <catch2/catch.hpp>

namespace ssi {
namespace {

using Lines = std::vector<std::string>;
using namespace std::string_literals;

// In pieces of `step` bytes, as a pipe may give them.
Result<Lines> LinesOf(const std::string& bytes, std::size_t step) {
  Lines lines;
  TextLines text(
      [&lines](std::string line) { lines.push_back(std::move(line)); });
  for (std::size_t at = 0; at < bytes.size(); at += step) {
    SSI_TRY(text.Add(std::string_view(bytes).substr(at, step)));
  }
  SSI_TRY(text.End());
  return lines;
}

// Each character of ASCII in `text` as one of `width` bytes.
std::string Widened(const std::string& text, std::size_t width,
                    bool big_first) {
  std::string wide;
  for (char c : text) {
    std::string zeros(width - 1, '\0');
    wide += big_first ? zeros + c : c + zeros;
  }
  return wide;
}

TEST_CASE("the lines are the same for every encoding and line ending") {
  const Lines want = {"# my jobs", "", "gzip -k 'a b.txt'", "echo last"};
  const std::string clean = "# my jobs\n\ngzip -k 'a b.txt'\necho last\n";
  auto with_ends = [&clean](const std::string& end) {
    std::string text;
    for (char c : clean) {
      text += c == '\n' ? end : std::string(1, c);
    }
    return text;
  };
  const std::string dos = with_ends("\r\n");
  const std::vector<std::pair<const char*, std::string>> saved = {
      {"clean", clean},
      {"no last end", clean.substr(0, clean.size() - 1)},
      {"CR LF", dos},
      {"CR LF, no last end", dos.substr(0, dos.size() - 2)},
      {"CR CR LF", with_ends("\r\r\n")},
      {"CR", with_ends("\r")},
      {"CR, no last end", with_ends("\r").substr(0, clean.size() - 1)},
      {"Ctrl-Z", dos + "\x1A"},
      {"UTF-8 with a mark", "\xEF\xBB\xBF" + dos},
      {"UTF-16 LE", "\xFF\xFE" + Widened(dos, 2, false)},
      {"UTF-16 BE", "\xFE\xFF" + Widened(clean, 2, true)},
      {"UTF-16 LE without a mark", Widened(dos, 2, false)},
      {"UTF-16 BE without a mark", Widened(clean, 2, true)},
      {"UTF-32 LE", "\xFF\xFE\0\0"s + Widened(clean, 4, false)},
      {"UTF-32 BE", "\0\0\xFE\xFF"s + Widened(clean, 4, true)},
  };
  for (const auto& [how, bytes] : saved) {
    for (std::size_t step : {std::size_t{1}, std::size_t{7}, bytes.size()}) {
      INFO(how << ", " << step << " bytes at once");
      auto lines = LinesOf(bytes, step);
      REQUIRE(lines);
      CHECK(*lines == want);
    }
  }
}

TEST_CASE("characters beyond ASCII become UTF-8, and other bytes stay") {
  // U+00E4, U+20AC and U+1F600.
  CHECK(*LinesOf("\xFF\xFE\xE4\0\xAC\x20\x3D\xD8\x00\xDE"s, 3) ==
        Lines{"\xC3\xA4\xE2\x82\xAC\xF0\x9F\x98\x80"});
  CHECK(*LinesOf("caf\xE9.txt\n", 4) == Lines{"caf\xE9.txt"});
  CHECK(*LinesOf("a\n\xEF\xBB\xBF"
                 "b\n",
                 3) == Lines{"a", "b"});
}

TEST_CASE("an empty file has no lines, and one line needs no end") {
  CHECK(LinesOf("", 1)->empty());
  CHECK(*LinesOf("a", 1) == Lines{"a"});
  CHECK(*LinesOf("a\r", 1) == Lines{"a"});
  CHECK(*LinesOf("\n", 1) == Lines{""});
}

TEST_CASE("undecodable text is an error with its line number") {
  const std::vector<std::pair<std::string, std::string>> wrong = {
      {"echo a\n# two\rgzip b\n", "line 2"},
      {"gzip a\rgzip b\necho c\n", "line 1"},
      {"one\ntwo\nthr\0ee\n"s, "line 3"},
      {"\xFF\xFE"
       "a\0\n\0\x00\xD8"
       "b\0"s,
       "line 2"},
      {"\xFF\xFE"
       "a\0b"s,
       "UTF-16"},
  };
  for (const auto& [bytes, place] : wrong) {
    auto lines = LinesOf(bytes, bytes.size());
    REQUIRE_FALSE(lines);
    CHECK(lines.error().message.find(place) != std::string::npos);
  }
}

TEST_CASE("a carriage return in quotes is preserved") {
  const Lines want = {"printf 'a\rb'", "awk -v \"RS=\r\" 1"};
  CHECK(*LinesOf(want[0] + "\n" + want[1] + "\n", 5) == want);
  CHECK(*LinesOf(want[0], 5) == Lines{want[0]});
}

TEST_CASE("a clean text ends each of its lines") {
  CHECK(*CleanText("\xEF\xBB\xBF"
                   "a=1\r\nb=2") == "a=1\nb=2\n");
  CHECK_FALSE(CleanText("a\0b"s));
}

}  // namespace
}  // namespace ssi
