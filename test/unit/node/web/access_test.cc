// Who may use the page: secrets, and from where requests come.
#include "node/web/access.h"

#include <set>

#include <catch2/catch.hpp>

#include "node/web/origin.h"
#include "support/fake_clock.h"

namespace ssi::web {
namespace {

using namespace std::chrono_literals;

TEST_CASE("a link opens one session, once") {
  test::FakeClock clock;
  Access access(clock);
  auto link = access.MakeLink();
  REQUIRE(link);
  CHECK(link->size() >= 32);  // 128 bits
  CHECK_FALSE(access.IsOpen(*link));
  auto session = access.Enter(*link);
  REQUIRE(session);
  CHECK(*session != *link);
  CHECK(access.IsOpen(*session));
  auto again = access.Enter(*link);
  REQUIRE_FALSE(again);
  CHECK(again.error().message.find("ssictl web") != std::string::npos);
  CHECK(access.IsOpen(*session));
  CHECK_FALSE(access.IsOpen(""));
  CHECK_FALSE(access.Enter(""));
  CHECK_FALSE(access.Enter(*session));
}

TEST_CASE("a link lives for an hour, a session for a day without use") {
  test::FakeClock clock;
  Access access(clock);
  auto late = *access.MakeLink();
  auto link = *access.MakeLink();
  auto session = *access.Enter(link);
  clock.now += 61min;
  CHECK_FALSE(access.Enter(late));
  for (int day = 0; day < 3; ++day) {
    clock.now += 22h;
    CHECK(access.IsOpen(session));
  }
  clock.now += 25h;
  CHECK_FALSE(access.IsOpen(session));
}

TEST_CASE("many links and sessions: the newest stay") {
  test::FakeClock clock;
  Access access(clock);
  std::set<std::string> secrets;
  auto used = *access.Enter(*access.MakeLink());
  for (std::size_t i = 0; i < 3 * Access::kMaxEntries; ++i) {
    auto link = *access.MakeLink();
    secrets.insert(link);
    secrets.insert(*access.Enter(link));
    CHECK(access.IsOpen(used));  // by its use
  }
  CHECK(secrets.size() == 6 * Access::kMaxEntries);
}

TEST_CASE("hosts are those of this machine, with any port") {
  for (const char* host : {"localhost", "localhost:8080", "127.0.0.1:1",
                           "LocalHost:65535", "[::1]:443", "[::1]"}) {
    INFO(host);
    CHECK(IsLoopbackHost(host));
  }
  for (const char* host :
       {"", "example.org", "localhost.example.org", "127.0.0.1.example.org:80",
        "localhost:", "localhost:80:80", "localhost:99999", "127.0.0.2",
        "xlocalhost"}) {
    INFO(host);
    CHECK_FALSE(IsLoopbackHost(host));
  }
}

TEST_CASE("origins are the host itself") {
  CHECK(IsSameOrigin("http://localhost:8080", "localhost:8080"));
  CHECK_FALSE(IsSameOrigin("http://localhost:8081", "localhost:8080"));
  CHECK_FALSE(IsSameOrigin("https://localhost:8080", "localhost:8080"));
  CHECK_FALSE(IsSameOrigin("null", "localhost:8080"));
  CHECK_FALSE(
      IsSameOrigin("http://localhost:8080.example.org", "localhost:8080"));
}

}  // namespace
}  // namespace ssi::web
