#include "checkpoint/store/directories.h"

#include <catch2/catch.hpp>

namespace ssi::checkpoint {
namespace {

TEST_CASE("files from another node cannot escape their directory") {
  for (const char* good : {"manifest", "criu/pages-1.img", "files/12", "..."}) {
    CHECK(IsPathBelow(good));
  }
  for (const char* bad : {"", "/", "/etc/passwd", "..", "../x", "a/../../x",
                          "a//b", "a/", "./a", "a/."}) {
    INFO(bad);
    CHECK_FALSE(IsPathBelow(bad));
  }
  CHECK_FALSE(IsPathBelow(std::string_view("a\0b", 3)));
}

}  // namespace
}  // namespace ssi::checkpoint
