// Tests the truncation and sanitising of text in table cells.
#include "node/monitor/text.h"

#include <catch2/catch.hpp>

namespace ssi::monitor {
namespace {

TEST_CASE("texts are as wide as their cell") {
  CHECK(Fit("abc", 5) == "abc  ");
  CHECK(Fit("abc", 5, true) == "  abc");
  CHECK(Fit("abcdef", 5) == "abcde");
  CHECK(Fit("", 2) == "  ");
  CHECK(Fit("abc", 0) == "");
  // Umlauts are one cell of two bytes, and never cut in two.
  CHECK(Fit("äöü", 4) == "äöü ");
  CHECK(Fit("äöü", 2) == "äö");
}

TEST_CASE("a bar shows two parts of a whole") {
  CHECK(Bar(0, 0, 10) == "[        ]");
  CHECK(Bar(0.25, 0.25, 10) == "[##||    ]");
  CHECK(Bar(0, 7, 10) == "[||||||||]");  // more than there is
  CHECK(Bar(2, 0, 10) == "[########]");
  CHECK(Bar(-1, 0, 4) == "[  ]");
}

TEST_CASE("less important columns are dropped on a narrow screen") {
  std::vector<Column> columns = {
      {"A", 5, false, 0}, {"B", 5, false, 2}, {"C", 5, false, 1}};
  CHECK(FitColumns(columns, 17).size() == 3);
  auto two = FitColumns(columns, 16);
  REQUIRE(two.size() == 2);
  CHECK(two[1].title == "C");
  CHECK(FitColumns(columns, 3).size() == 1);
}

}  // namespace
}  // namespace ssi::monitor
