#include "balancer/slot_ledger.h"

#include <random>

#include <catch2/catch.hpp>

#include "support/seed.h"

namespace ssi::balancer {
namespace {

// A node whose batches obey their quotas. Each step checks the invariants.
struct SlotNode {
  struct Batch {
    std::uint64_t memory = 0;
    unsigned quota = 0;
    std::vector<SlotLedger::Slot> slots{};
  };

  explicit SlotNode(Resources limits = {8, 100, 1000, 3}) : capacity(limits) {
    ledger.SetCapacity(capacity);
  }
  void Add(const std::string& name, unsigned wanted, unsigned cpus = 1,
           std::uint64_t memory = 0, unsigned gpus = 0) {
    ledger.Add(name, {cpus, memory, 1, gpus});
    ledger.Want(name, wanted);
    batches[name] = {memory};
    Step();
  }
  void Remove(const std::string& name) {
    ledger.Remove(name);
    batches.erase(name);
    Step();
  }
  void EndTasks(const std::string& name, int count) {
    Batch& batch = batches.at(name);
    for (; count > 0 && batch.slots.size() > batch.quota; --count) {
      ledger.Return(name, batch.slots.back().cpus.front());
      batch.slots.pop_back();
      Step();
    }
  }
  void Step(Nanos passed = {}) {
    ledger.Distribute(now += passed);
    for (const auto& grant : ledger.TakeGrants()) {
      Batch& batch = batches.at(grant.batch);
      batch.quota = grant.quota;
      batch.slots.insert(batch.slots.end(), grant.more.begin(),
                         grant.more.end());
    }
    std::set<unsigned> cpus;
    std::set<unsigned> gpus;
    Resources used;
    for (const auto& [name, batch] : batches) {
      for (const auto& slot : batch.slots) {
        cpus.insert(slot.cpus.begin(), slot.cpus.end());
        gpus.insert(slot.gpus.begin(), slot.gpus.end());
        used.cpus += static_cast<unsigned>(slot.cpus.size());
        used.gpus += static_cast<unsigned>(slot.gpus.size());
        used.memory += batch.memory;
        ++used.tasks;
      }
    }
    REQUIRE(cpus.size() == used.cpus);
    REQUIRE(gpus.size() == used.gpus);
    REQUIRE(capacity.Covers(used));
  }
  std::size_t Held(const std::string& name) {
    return batches.at(name).slots.size();
  }

  Resources capacity;
  SlotLedger ledger{{1, 2, 3, 4, 5, 6, 7, 8}, 3};
  std::map<std::string, Batch> batches;
  Nanos now{};
};

TEST_CASE("a batch that waits for GPUs drains only those that have some") {
  SlotNode node;
  node.Add("plain", 2);
  node.Add("single", 100, 1, 0, 1);
  node.Add("all", 1, 1, 0, 3);
  CHECK(node.Held("single") == 3);
  node.Step(SlotLedger::kTurn);
  CHECK(node.batches["plain"].quota == 2);
  node.EndTasks("single", 3);
  CHECK(node.Held("all") == 1);
}

TEST_CASE("the scarcest resource limits the slots") {
  SlotNode node(GENERATE(Resources{7, 100, 9}, Resources{8, 39, 9},
                         Resources{8, 100, 3}));
  node.Add("a", 100, 2, 10);
  CHECK(node.Held("a") == 3);
}

TEST_CASE("batches get equal shares, and what the others leave") {
  SlotNode node;
  node.Add("a", 100);
  node.Add("b", 100, 2);
  CHECK(node.Held("a") == 8);
  node.EndTasks("a", 8);
  CHECK(node.Held("a") == 4);
  CHECK(node.Held("b") == 2);
  node.ledger.Return("b", node.batches["a"].slots[0].cpus[0]);  // not its own
  node.Remove("b");
  CHECK(node.Held("a") == 8);
}

TEST_CASE("single commands are served in order beside a long batch") {
  SlotNode node;
  node.Add("long", 1000);
  for (int i = 0; i < 300; ++i) {
    node.Add(std::to_string(i), 1);
  }
  node.EndTasks("long", 8);
  for (int i = 0; i < 290; ++i) {
    REQUIRE(node.Held(std::to_string(i + 6)) == 1);
    REQUIRE(node.Held(std::to_string(i + 7)) == 0);
    node.Remove(std::to_string(i));
  }
  CHECK(node.Held("long") == 1);
}

TEST_CASE("tasks that need the whole node take turns with small ones") {
  SlotNode node;
  node.Add("small", 1000);
  node.Add("wide", 1000, 8);
  for (int round = 0; round < 3; ++round) {
    node.Step(SlotLedger::kTurn);
    node.EndTasks("small", 8);
    node.EndTasks("wide", 1);
    REQUIRE(node.Held("wide") == 1);
    node.Step(SlotLedger::kTurn);
    node.EndTasks("wide", 1);
    REQUIRE(node.Held("small") == 8);
  }
}

TEST_CASE("a task that waits for memory leaves the other CPUs in use") {
  SlotNode node;
  node.Add("first", 1, 1, 60);
  node.Add("second", 1, 1, 60);
  node.Add("third", 1, 1, 10);
  node.Add("light", 100);
  node.Step(SlotLedger::kTurn);
  node.EndTasks("light", 8);
  CHECK(node.Held("third") == 0);
  CHECK(node.Held("light") >= 6);
  node.Remove("first");
  CHECK(node.Held("second") == 1);
}

TEST_CASE("no mix of batches starves one of them") {
  std::mt19937_64 random(test::TestSeed());
  auto up_to = [&random](unsigned most) {
    return 1 + static_cast<unsigned>(random() % most);
  };
  for (int round = 0; round < 50; ++round) {
    SlotNode node({8, 100, up_to(10)});
    for (int i = 1; i <= 6; ++i) {
      node.Add(std::to_string(i), up_to(10), up_to(up_to(8)),
               up_to(2) == 1 ? 0 : up_to(100));
    }
    std::set<std::string> served;
    for (int step = 0; step < 2000 && served.size() < 6; ++step) {
      const std::string name = std::to_string(up_to(6));
      if (step > 50 && node.Held(name) > 0) {
        served.insert(name);
      }
      node.EndTasks(name, 1);
      node.Step(SlotLedger::kTurn / 4);
    }
    REQUIRE(served.size() == 6);
  }
}

}  // namespace
}  // namespace ssi::balancer
