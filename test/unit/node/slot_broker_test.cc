// Tests the slots of jobs: a home's broker against the ledgers of fake nodes.
#include "node/balancing/slot_broker.h"

#include <catch2/catch.hpp>

#include "balancer/arrivals.h"
#include "balancer/switches.h"
#include "node/hosting/guest_slots.h"
#include "support/fake_clock.h"

namespace ssi {
namespace {

using namespace std::chrono_literals;

struct LeasingNode {
  explicit LeasingNode(const std::string& name) : slots(name, ledger) {
    ledger.SetCapacity({4, 1000, 99});
  }
  balancer::SlotLedger ledger{{0, 1, 2, 3}};
  GuestSlots slots;
  GuestSlots::Offer offer{"", {4, 1000, 1}, 1000};
  bool is_silent = false;
  int requests = 0;
};

// Home a, and the nodes b and c, of which c is faster. Each has four CPUs.
struct LeasingCluster {
  LeasingCluster() {
    for (const char* name : {"a", "b", "c"}) {
      auto& node = *nodes.add_nodes();
      node.set_state("up");
      node.mutable_info()->set_name(name);
      node.mutable_info()->mutable_cpus()->Resize(4, 0);
      node.mutable_load()->set_speed(nodes.nodes_size());
    }
  }

  // Returns the grants, such as "c4 b1 ".
  std::string Ask(const std::string& job, unsigned wanted, unsigned on_c = 0) {
    clock.now += 250ms;
    request.set_job(job);
    request.set_wanted(wanted);
    (*request.mutable_used())["c"] = on_c;
    int answers = 0;
    broker.OnRequest(request, [&](const wire::Response& response) {
      last = response.slots();
      ++answers;
    });
    for (int i = 0; i < 500 && answers == 0; ++i) {
      loop.run_one_for(10ms);
      loop.restart();
    }
    REQUIRE(answers == 1);
    std::string text;
    for (const auto& node : last.nodes()) {
      text += fmt::format("{}{} ", node.node(), node.slots());
    }
    return text;
  }

  void Deliver(const std::string& name, const wire::Request& sent,
               const SlotBroker::OnAnswer& answer) {
    LeasingNode& node = name == "b" ? b : c;
    ++node.requests;
    if (!node.is_silent) {
      node.slots.Expire(clock.now);
      node.slots.Record(sent.slots(), clock.now);
      wire::Response response;
      *response.mutable_slots() =
          node.slots.Grant(sent.slots().job(), node.offer, clock.now);
      answer(response);
    }
  }

  Loop loop;
  test::FakeClock clock;
  balancer::LinkCostTable costs;
  wire::NodesResponse nodes;
  wire::RegisterJob registration;
  wire::SlotsRequest request;
  wire::SlotsResponse last;
  LeasingNode b{"b"};
  LeasingNode c{"c"};
  SlotBroker broker{
      loop,
      clock,
      costs,
      {[this] { return nodes; },
       [this](const std::string&) { return &registration; },
       std::bind_front(&LeasingCluster::Deliver, this), [] { return 4U; },
       [](pid_t) {
         return 7U;
       }}};
};

TEST_CASE_METHOD(LeasingCluster, "a job asks only the fastest nodes it needs") {
  CHECK(Ask("j", 3) == "c3 b0 ");
  CHECK(b.requests == 0);
  CHECK(Ask("j", 2, 3) == "c4 b1 ");
  CHECK(broker.UsedCpus().at("c") == 4);
  CHECK(Ask("j", 0, 3) == "c4 b1 ");  // between two tasks
  clock.now += 1s;
  CHECK(Ask("j", 0, 3) == "c3 b0 ");
  CHECK(Ask("k", 3) == "c1 b2 ");
  CHECK(last.waits_for().empty());
}

TEST_CASE_METHOD(LeasingCluster,
                 "slots return when a job has no use for them") {
  REQUIRE(Ask("j", 9) == "c4 b4 ");
  SECTION("it wants none") {
    CHECK(Ask("j", 0) == "c0 b0 ");
  }
  SECTION("it ends") {
    broker.OnJobEnded("j");
  }
  SECTION("it is silent") {
    clock.now += GuestSlots::kLeaseTime;
    CHECK_FALSE(broker.IsPlacing("j"));
  }
  CHECK(Ask("k", 9) == "c4 b4 ");
}

TEST_CASE_METHOD(LeasingCluster,
                 "a job shrinks to its share as its tasks end") {
  registration.add_near("c");
  request.set_used_at_home(4);
  REQUIRE(Ask("j", 9) == "c4 ");
  CHECK(last.home_cpus() == 4);
  SECTION("for another job") {
    CHECK(Ask("k", 9) == "c0 ");
    CHECK(last.home_cpus() == 2);
    CHECK(Ask("j", 9, 4) == "c2 ");
    CHECK(Ask("k", 9) == "c0 ");
    CHECK(Ask("j", 9, 2) == "c2 ");
    CHECK(Ask("k", 9) == "c2 ");
  }
  SECTION("for direct tasks") {
    c.ledger.Add("batch", {1});
    c.ledger.Want("batch", 9);
    CHECK(Ask("j", 9, 3) == "c2 ");
    c.ledger.Distribute(clock.now);
    CHECK(c.ledger.Reserved().cpus == 1);
    CHECK(c.ledger.TakeGrants().size() == 1);
  }
}

TEST_CASE_METHOD(LeasingCluster, "slots have the size that the job asks for") {
  request.set_cpus(2);
  CHECK(Ask("j", 9) == "c2 b2 ");
  request.set_cpus(8);
  CHECK(Ask("j", 9) == "c1 b1 ");
  request.set_cpus(1);
  request.set_memory(300);
  b.offer.memory_free = 400;
  CHECK(Ask("j", 9) == "c3 b1 ");
  request.set_memory(2000);
  CHECK(Ask("j", 9) == "");
  CHECK(last.waits_for().contains("of memory"));
}

TEST_CASE_METHOD(LeasingCluster,
                 "a job loses the slots of a node that closes") {
  auto& node = *nodes.mutable_nodes(2);
  node.mutable_load()->set_switches(balancer::kFull);
  REQUIRE(Ask("j", 2) == "c2 b0 ");
  SECTION("suspended") {
    node.set_suspended(true);
  }
  SECTION("leaving") {
    node.set_state("leaving");
  }
  SECTION("out of time") {
    node.mutable_load()->set_time_left(0.1);
  }
  SECTION("before gossip tells") {
    c.offer.closed = "its owner needs it";
  }
  CHECK(Ask("j", 2) == "b2 ");
  CHECK(c.slots.empty());
}

TEST_CASE_METHOD(LeasingCluster, "a silent node is passed over") {
  c.is_silent = true;
  Ask("j", 2);
  CHECK(Ask("j", 2) == "c0 b2 ");
  clock.now += 2s;
  CHECK(Ask("j", 2) == "b2 ");
  CHECK(c.requests == 1);
}

TEST_CASE_METHOD(LeasingCluster, "programs that go on waiting need a worker") {
  nodes.mutable_nodes()->DeleteSubrange(1, 2);
  nodes.add_pools();
  Ask("j", 2);
  CHECK(last.waits_for() == "no worker has started yet: see `ssictl workers`");
  CHECK(broker.Unsatisfied().empty());
  clock.now += 1s;
  Ask("j", 2);
  CHECK(broker.Unsatisfied().size() == 1);
  nodes.mutable_nodes(0)->mutable_load()->set_switches(balancer::kStay);
  Ask("j", 2);
  CHECK(last.disabled());
  CHECK(broker.Unsatisfied().empty());
}

TEST_CASE("transit delays neither an arrival with a slot nor others by it") {
  balancer::Arrivals arrivals;
  CHECK(arrivals.Expect({"j", 1, "a", 0, 1, 0, true}, 0, {}, 1s));
  CHECK(arrivals.Expect({"k", 1, "b", 0, 1}, 0, {}, 1s));
  CHECK(arrivals.Expect({"j", 2, "a", 0, 1, 0, true}, 0, {}, 1s));
  CHECK_FALSE(arrivals.Expect({"j", 3, "a", 0, 1}, 0, {}, 1s));
}

}  // namespace
}  // namespace ssi
