// What the page may ask of the daemon.
#include "node/web/actions.h"

#include <catch2/catch.hpp>

namespace ssi::web {
namespace {

TEST_CASE("a migration from the page always counts as a user's request") {
  auto request = ParseAction(
      R"({"at": "n2", "move": {"pid": 7, "node": "n3", "asker": "BALANCER",
          "to": {"address": "elsewhere:1"}}})");
  REQUIRE(request);
  CHECK(request->at() == "n2");
  CHECK(request->move().pid() == 7);
  CHECK(request->move().node() == "n3");
  CHECK(request->move().asker() == wire::MoveRequest::PERSON);
  CHECK_FALSE(request->move().has_to());
}

TEST_CASE("the page may request the actions that it offers") {
  for (const char* json :
       {R"({"steer": {"pid": 7, "locked": true}})", R"({"why": {"pid": 7}})",
        R"({"switches": {"on": 1}})", R"({"bring": {}})", R"({"expel": {}})"}) {
    INFO(json);
    CHECK(ParseAction(json));
  }
}

TEST_CASE("the page may request no other action") {
  for (const char* json :
       {"", "[]", "{}", "{", "null", R"({"leave": {}})", R"({"web": {}})",
        R"({"open_session": {"node": "n2"}})", R"({"job_ended": {"job": "x"}})",
        R"({"move": {"pid": "many"}})", R"({"unheard_of": 1})"}) {
    INFO(json);
    auto request = ParseAction(json);
    REQUIRE_FALSE(request);
    CHECK(request.error().code == ErrorCode::kInvalid);
  }
}

}  // namespace
}  // namespace ssi::web
