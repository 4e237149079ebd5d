// Tests a daemon's balancer with a fake cluster.
#include "node/balancing/balancing.h"

#include <unistd.h>

#include <catch2/catch.hpp>

#include "balancer/switches.h"
#include "support/child.h"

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
  bool RunUntil(const std::function<bool()>& is_done) {
    const Nanos end = clock.Boot() + 10s;
    while (!is_done() && clock.Boot() < end) {
      loop.run_one_for(10ms);
      loop.restart();
    }
    return is_done();
  }
  void RunUntilLooked() {
    const unsigned before = looks;
    REQUIRE(RunUntil([&] { return looks >= before + 2; }));
  }

  Loop loop;
  SystemClock clock;
  bool has_job = false;
  unsigned looks = 0;
  bool heard_full = false;
  std::uint32_t switches = 0;
  std::vector<pid_t> heads;
  std::map<std::string, double> in_slots;
  std::vector<wire::ProcessStatus> at_home;  // further ones, which compute
  std::vector<int> moves;                    // these never complete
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
      nodes.mutable_nodes(0)->mutable_load()->set_switches(switches);
      return nodes;
    };
    hooks.has_jobs = [this] {
      return has_job;
    };
    hooks.processes = [this](const wire::ProcessesRequest& request,
                             const Balancing::Respond& respond) {
      ++looks;
      heard_full = heard_full || request.home_is_full();
      wire::Response response;
      auto& process = *response.mutable_processes()->add_processes();
      process.set_pid(::getpid());
      process.set_job("j");
      process.set_home("n1");
      process.set_where("n2");
      process.set_state("away");
      process.set_cpu_away(InSeconds(clock.Boot()));
      for (auto& more : at_home) {
        more.set_cpu_home(InSeconds(clock.Boot()));
        *response.mutable_processes()->add_processes() = more;
      }
      respond(std::move(response));
    };
    hooks.move = [this](const wire::MoveRequest& move,
                        const Balancing::Respond&) {
      CHECK(move.pid() != ::getpid());  // it has a node of its own
      moves.push_back(move.pid());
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
      return heads;
    };
    hooks.is_placing = [](const std::string&) {
      return false;
    };
    hooks.cpus_in_slots = [this] {
      return in_slots;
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
  CHECK(node.RunUntil([&] { return node.BestNode() == "n2"; }));
  node.in_slots["n2"] = 1;
  CHECK(node.BestNode() == "n1");
}

TEST_CASE("home is full if its jobs overload it, and another node is open") {
  test::Spawn spin;
  spin.command = {"sh", "-c", "while :; do :; done"};
  const test::Child first(spin);
  const test::Child second(spin);
  HomeNode node;
  node.balancing.Start();
  node.has_job = true;
  node.heads = {first.pid(), second.pid()};
  bool is_full = false;
  SECTION("the other load on the machine is not theirs") {
    node.heads.pop_back();
  }
  SECTION("no other node takes work") {
    node.other = "leaving";
  }
  SECTION("the user keeps them here") {
    node.switches = balancer::kLocalStay;
  }
  SECTION("overloaded") {
    is_full = true;
  }
  SECTION("an idle login node") {
    node.heads.clear();
    node.switches = balancer::kLoginNode;
    is_full = true;
  }
  node.RunUntilLooked();
  CHECK(node.RunUntil([&] { return node.heard_full == is_full; }));
}

TEST_CASE("several processes move at once, but none that its job places") {
  constexpr int kNoPid = 1 << 23;
  HomeNode node;
  node.switches = balancer::kLoginNode;
  const bool are_large = GENERATE(false, true);
  for (int i = 0; i < 5; ++i) {
    auto& process = node.at_home.emplace_back();
    process.set_pid(kNoPid + i);
    process.set_home("n1");
    process.set_where("n1");
    process.set_state(i == 0 ? "waiting" : "home");
    process.set_placing(i == 1);
    process.set_memory(are_large ? 100 << 20 : 0);
  }
  node.balancing.Start();
  node.has_job = true;
  REQUIRE(node.RunUntil([&] { return !node.moves.empty(); }));
  node.RunUntilLooked();
  CHECK(node.moves.size() == (are_large ? 1 : 3));
  CHECK(std::ranges::min(node.moves) >= kNoPid + 2);
}

}  // namespace
}  // namespace ssi
