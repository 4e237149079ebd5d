#include "node/up/logout.h"

#include <catch2/catch.hpp>

namespace ssi::up {
namespace {

TEST_CASE("logind ends the processes of those that its settings name", "[up]") {
  struct Case {
    const char* user;
    const char* settings;
    bool kills;
  };
  for (const auto& [user, settings, kills] : {
           Case{"me", "b false\nas 0\nas 0\n", false},
           {"me", "b true\nas 0\nas 0\n", true},
           {"root", "b true\nas 0\nas 0\n", false},
           {"me", "b true\nas 0\nas 2 \"root\" \"me\"\n", false},
           {"me", "b true\nas 0\nas 1 \"meg\"\n", true},
           {"me", "b false\nas 1 \"me\"\nas 0\n", true},
           {"me", "b true\nas 1 \"you\"\nas 0\n", false},
           {"me", "b true\n", false},
       }) {
    INFO(user << ": " << settings);
    CHECK(KillsProcessesOf(user, settings) == kills);
  }
}

}  // namespace
}  // namespace ssi::up
