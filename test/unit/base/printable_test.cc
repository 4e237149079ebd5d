#include "base/printable.h"

#include <catch2/catch.hpp>

namespace ssi {
namespace {

TEST_CASE("control characters never reach the terminal") {
  CHECK(Printable("sh -c 'a\tb\x1b[2J\x7f'") == "sh -c 'a?b?[2J?'");
  CHECK(Printable("\xC2\x9B"
                  "31m Ä") == "??31m Ä");
}

TEST_CASE("a message keeps its lines, and a name does not") {
  CHECK(PrintableLines("a\tb\r\x1b[K\n") == "a\tb??[K\n");
  CHECK(Printable("a\nb", ' ') == "a b");
}

}  // namespace
}  // namespace ssi
