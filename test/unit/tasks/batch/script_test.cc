// What the shell of a line is given.
#include "tasks/batch/script.h"

#include <catch2/catch.hpp>

namespace ssi::batch {
namespace {

std::string ScriptOf(const std::string& line) {
  UniqueFd file;
  return ScriptFor(line, file).value();
}

TEST_CASE("a line that ends in the background is run in the foreground") {
  CHECK(ScriptOf("sleep 1 & ") == "sleep 1 ");
  CHECK(ScriptOf("a && b >&2 &") == "a && b >&2 ");
  const std::string wait = "\nset -- $?; wait; exit $1";
  CHECK(ScriptOf("a & b &") == "a & b " + wait);
  CHECK(ScriptOf("a & (b) &\t") == "a & (b) " + wait);
}

TEST_CASE("other lines are run unchanged") {
  for (const char* line : {"a", "", "&", "a & b", "echo \\&", "a &&", "a |&",
                           "echo 'x &'", "a &>b", "a ;&"}) {
    CHECK(ScriptOf(line) == line);
  }
}

}  // namespace
}  // namespace ssi::batch
