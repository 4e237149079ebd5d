// Tests how peers see daemons that join, leave, die and are stopped.
#include <signal.h>

#include <catch2/catch.hpp>

#include "cluster/errors/extra_node.h"
#include "cluster/membership/views.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;

// A killed node is given up 5 s after the first question that it does not
// answer (src/balancer/membership_timeouts.h); the rest is for a busy machine.
constexpr auto kGivenUp = 20s;

std::size_t CountOf(const std::string& text, const std::string& part) {
  std::size_t count = 0;
  for (auto at = text.find(part); at != std::string::npos;
       at = text.find(part, at + 1)) {
    ++count;
  }
  return count;
}

TEST_CASE("a killed node is down for all and rejoins as a new incarnation",
          "[membership]") {
  Cluster cluster(3);
  std::vector<View> left = {{cluster, "n1"}, {cluster, "n2"}};
  ::kill(cluster.daemon("n3"), SIGKILL);
  REQUIRE(AllSee(left, "n3", "down", kGivenUp));
  REQUIRE(AllAgree(left, 10s));
  CHECK_THAT(left[0].Events(), Contains("n3 is down: does not answer"));
  ExtraNode again(cluster, {.name = "n3"});
  REQUIRE(AllSee(left, "n3", "up", 10s));
  left.emplace_back(cluster.directory() + "/run-of-n3/control");
  CHECK(AllAgree(left, 10s));
  CHECK(CountOf(left[2].Events(), "n3 is up: ") == 2);
}

TEST_CASE("a leaving node is announced, also to event subscribers",
          "[sample][membership]") {
  Cluster cluster;
  Spawn follow = cluster.Ours(
      {std::string(SSI_BIN_DIR) + "/ssictl", "events", "--follow", "--json"});
  follow.out = cluster.directory() + "/events";
  Child follower(follow);
  auto said = [&] {
    return ReadAllOf(follow.out);
  };
  REQUIRE(Eventually(
      [&] { return said().find(R"("node":"n2")") != std::string::npos; }, 10s));
  ::kill(cluster.daemon("n2"), SIGTERM);
  View n1(cluster, "n1");
  REQUIRE(AllSee({n1}, "n2", "down", 5s));
  auto events = n1.Events();
  std::size_t at = 0;
  for (const char* event :
       {"n2 is coming-up", "n2 is up", "n2 is leaving", "n2 is down: left"}) {
    INFO(events);
    at = events.find(event, at);
    REQUIRE(at != std::string::npos);
  }
  CHECK(Eventually(
      [&] { return said().find(R"("reason":"left")") != std::string::npos; },
      5s));
  CHECK(follower.Runs());
}

TEST_CASE("a running node joins through any member", "[sample][membership]") {
  Cluster cluster;
  Spawn alone =
      cluster.Ours({std::string(SSI_BIN_DIR) + "/ssid", "--foreground",
                    "--name", "n3", "--listen", "127.0.0.1:0", "--key",
                    cluster.runtime_dir() + "/local/key"});
  alone.environment["SSI_RUNTIME_DIR"] = cluster.directory() + "/alone";
  alone.out = alone.err = cluster.directory() + "/alone.log";
  Child daemon(alone);
  View n3(cluster.directory() + "/alone/control");
  REQUIRE(AllSee({n3}, "n3", "up", 10s));
  auto nobody = n3.Ssictl({"join", "127.0.0.1:1"});
  CHECK(Describe(nobody.status) == "exit 1");
  CHECK_THAT(nobody.err, Contains("refused"));
  auto joined = n3.Ssictl({"join", cluster.address("n2")});
  CHECK(Describe(joined.status) == "exit 0");
  std::vector<View> all = {{cluster, "n1"}, {cluster, "n2"}, n3};
  for (const char* node : {"n1", "n2", "n3"}) {
    CHECK(AllSee(all, node, "up", 10s));
  }
  CHECK(AllAgree(all, 10s));
  daemon.Kill(SIGTERM);
  CHECK(Describe(daemon.Wait(15s)) == "exit 0");
}

// The times are what is tested here.
TEST_CASE("a stopped node is declared down after 10 s but not after 2 s",
          "[membership]") {
  Cluster cluster(3);
  std::vector<View> others = {{cluster, "n1"}, {cluster, "n2"}};
  auto stop_for = [&](std::chrono::seconds time) {
    ::kill(cluster.daemon("n3"), SIGSTOP);
    bool down = Eventually([&] { return others[0].Sees("n3", "down"); }, time);
    if (down) {
      CHECK(AllSee(others, "n3", "down", 5s));
    }
    ::kill(cluster.daemon("n3"), SIGCONT);
    return down;
  };
  CHECK_FALSE(stop_for(2s));
  // Nor later, when the suspicion has run its time.
  CHECK_FALSE(Eventually(
      [&] {
        return others[0].Sees("n3", "down") || others[1].Sees("n3", "down");
      },
      8s));
  CHECK(stop_for(10s));
  REQUIRE(AllSee(others, "n3", "up", 20s));
  others.emplace_back(cluster, "n3");
  CHECK(AllAgree(others, 20s));
  auto events = others[2].Events();
  INFO(events);
  CHECK(CountOf(events, "n3 is down") == 1);
  CHECK(events.find("n3 is down: does not answer") <
        events.find("n3 is up: ", events.find("n3 is down")));
  CHECK(CountOf(events, "n1 is down") + CountOf(events, "n2 is down") == 0);
}

}  // namespace
}  // namespace ssi::test
