// Tests a daemon's balancer with a fake cluster.
#include "node/balancing/balancing.h"

#include <unistd.h>

#include <catch2/catch.hpp>

namespace ssi {
namespace {

using namespace std::chrono_literals;

// Home has one thread that is not ours, the other node none. While there is a
// job, its one process computes on the other.
class HomeNode {
 public:
  // For a program that will compute.
  std::string BestNode() {
    balancer::ProcessView process;
    process.work = 1;
    return balancing.BestNode(process);
  }
  // Until the balancer has asked for jobs twice: what it did after the first
  // time is done then.
  void RunUntilLooked() {
    unsigned before = looks;
    for (int i = 0; i < 1000 && looks < before + 2; ++i) {
      loop.run_one_for(10ms);
      loop.restart();
    }
    REQUIRE(looks >= before + 2);
  }

  Loop loop;
  SystemClock clock;
  bool has_job = false;
  unsigned looks = 0;
  unsigned looks_at_trees = 0;
  // Threads on this node that are not ours, and the other's state.
  float runnable = 1;
  std::string other = "up";
  Balancing balancing{loop, clock, MakeHooks()};

 private:
  static void Add(wire::NodesResponse& nodes, const std::string& name,
                  const std::string& state, float runnable) {
    auto& node = *nodes.add_nodes();
    node.set_state(state);
    node.mutable_info()->set_name(name);
    node.mutable_info()->add_cpus(0);
    node.mutable_info()->set_memory_total(1 << 30);
    node.mutable_load()->set_memory_free(1 << 30);
    node.mutable_load()->set_runnable(runnable);
  }

  Balancing::Hooks MakeHooks() {
    Balancing::Hooks hooks;
    hooks.nodes = [this] {
      wire::NodesResponse nodes;
      Add(nodes, "n1", "up", runnable);
      Add(nodes, "n2", other, 0);
      return nodes;
    };
    hooks.has_jobs = [this] {
      ++looks;
      return has_job;
    };
    hooks.processes = [this](const Balancing::Respond& respond) {
      wire::Response response;
      auto& process = *response.mutable_processes()->add_processes();
      process.set_pid(::getpid());
      process.set_job("j");
      process.set_home("n1");
      process.set_where("n2");
      process.set_state("away");
      process.set_cpu_away(InSeconds(clock.Boot()));
      respond(std::move(response));
    };
    hooks.move = [](const wire::MoveRequest&, const Balancing::Respond&) {
      FAIL("one process on a node of its own is as well off as it can be");
    };
    hooks.send_ping = [](const std::string& node, std::size_t,
                         const std::function<void()>& answered) {
      CHECK(node == "n2");
      answered();
    };
    hooks.job = [](const std::string&) {
      return nullptr;
    };
    hooks.heads = [this] {
      ++looks_at_trees;
      return JobTrees::Jobs();
    };
    return hooks;
  }
};

TEST_CASE("a new program goes to a node without load or recently placed work") {
  HomeNode node;
  CHECK(node.BestNode() == "n2");
  node.balancing.Start();
  node.has_job = true;
  node.RunUntilLooked();
  // The load of n2, an average, does not tell of it yet.
  CHECK(node.BestNode() == "n1");
  node.has_job = false;
  node.RunUntilLooked();
  CHECK(node.BestNode() == "n2");
}

TEST_CASE("new programs are scanned only under overload with room elsewhere") {
  HomeNode node;
  node.balancing.Start();
  node.has_job = true;
  SECTION("one process does not need another node") {
    node.RunUntilLooked();
    CHECK(node.looks_at_trees == 0);
  }
  SECTION("no other node takes work") {
    node.runnable = 4;
    node.other = "leaving";
    node.RunUntilLooked();
    CHECK(node.looks_at_trees == 0);
  }
  SECTION("there is room") {
    node.runnable = 4;
    node.RunUntilLooked();
    CHECK(node.looks_at_trees > 0);
  }
}

}  // namespace
}  // namespace ssi
