// Tests the measurement of links to other nodes, with a fake clock and fake
// replies.
#include "node/membership/link_meter.h"

#include <utility>
#include <vector>

#include <catch2/catch.hpp>

#include "support/fake_clock.h"

namespace ssi {
namespace {

using namespace std::chrono_literals;

struct Cluster {
  // Four looks a second, as the balancer has them.
  void Pass(Nanos time, bool needed) {
    for (Nanos end = clock.now + time; clock.now < end; clock.now += 250ms) {
      meter.Look(needed);
    }
  }
  // The question that is under way is answered, `after` so long.
  void Answer(Nanos after) {
    REQUIRE(answer);
    clock.now += after;
    std::exchange(answer, nullptr)();
  }
  [[nodiscard]] bool Knows(const std::string& node) const {
    return costs.FindRoundTrip(node).known();
  }

  test::FakeClock clock;
  balancer::LinkCostTable costs;
  std::vector<std::string> others;
  std::vector<std::string> asked;
  std::size_t probe_payload = 0;
  std::function<void()> answer;
  LinkMeter meter{clock,
                  costs,
                  {.nodes =
                       [this] {
                         wire::NodesResponse nodes;
                         nodes.add_nodes()->mutable_info()->set_name("home");
                         for (const auto& name : others) {
                           auto& node = *nodes.add_nodes();
                           node.set_state("up");
                           node.mutable_info()->set_name(name);
                         }
                         return nodes;
                       },
                   .send_ping =
                       [this](const std::string& node, std::size_t bytes,
                              std::function<void()> answered) {
                         asked.push_back(node);
                         probe_payload += bytes;
                         answer = std::move(answered);
                       }}};
};

TEST_CASE("the link to a new node is measured at once") {
  Cluster cluster;
  cluster.Pass(1s, false);  // it is alone
  cluster.others = {"n2"};
  cluster.Pass(250ms, false);
  cluster.Answer(300ms);  // with the time to connect
  CHECK_FALSE(cluster.Knows("n2"));
  cluster.Answer(10ms);
  REQUIRE(cluster.Knows("n2"));
  CHECK(cluster.costs.FindRoundTrip("n2").time() == 10ms);
}

TEST_CASE("a link is measured again when a decision depends on it") {
  Cluster cluster;
  cluster.others = {"n2"};
  auto measure = [&cluster](bool needed, Nanos time) {
    cluster.Pass(time, needed);
    REQUIRE(cluster.answer);
    cluster.Answer(1ms);
    cluster.Answer(1ms);
    cluster.asked.clear();
  };
  measure(false, 250ms);
  measure(false, 250ms);  // all are known from here on
  cluster.Pass(9s, false);
  CHECK(cluster.asked.empty());
  measure(true, 250ms);  // it does not wait for the end of the long pause
  cluster.Pass(500ms, true);
  CHECK(cluster.asked.empty());
  measure(true, 1s);
}

TEST_CASE("a node that does not answer does not keep others from being asked") {
  Cluster cluster;
  cluster.others = {"mute", "n2"};
  cluster.Pass(250ms, true);
  CHECK(cluster.asked == std::vector<std::string>{"mute"});
  auto late = std::exchange(cluster.answer, nullptr);
  cluster.Pass(1s, true);
  REQUIRE(cluster.asked.back() == "n2");
  late();  // is not taken for n2's
  cluster.Answer(1ms);
  cluster.Answer(1ms);
  CHECK(cluster.Knows("n2"));
  CHECK_FALSE(cluster.Knows("mute"));
  cluster.asked.clear();
  cluster.Pass(3s, true);
  CHECK(cluster.asked.front() == "mute");
}

TEST_CASE("measuring bandwidth takes little of the link's time") {
  const double rate = GENERATE(1.25e6, 12.5e6, 125e6);
  const Nanos round_trip = GENERATE(Nanos(100us), Nanos(10ms));
  Cluster cluster;
  cluster.costs.AddRoundTrip("n2", round_trip, cluster.clock.now);
  const Nanos begin = cluster.clock.now;
  while (!cluster.meter.KnowsCapacity("n2")) {
    const auto bytes =
        static_cast<double>(std::exchange(cluster.probe_payload, 0));
    cluster.Answer(round_trip + InNanos(bytes / rate));
  }
  CHECK(cluster.costs.Of("n2").bytes_per_second == Approx(rate).epsilon(0.01));
  CHECK(cluster.clock.now - begin < 400ms);
  cluster.clock.now += 10min;
  CHECK_FALSE(cluster.meter.KnowsCapacity("n2"));
}

TEST_CASE("a link that fails the bandwidth probe counts as slow") {
  Cluster cluster;
  CHECK_FALSE(cluster.meter.KnowsCapacity("n2"));
  auto late = std::exchange(cluster.answer, nullptr);
  cluster.Pass(6s, true);
  late();
  CHECK(cluster.meter.KnowsCapacity("n2"));
  CHECK(cluster.costs.Of("n2").bytes_per_second < 1e5);
}

}  // namespace
}  // namespace ssi
