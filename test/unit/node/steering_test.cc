// Tests bringing processes home, with a fake cluster.
#include "node/control/steering.h"

#include <map>

#include <catch2/catch.hpp>

#include "balancer/switches.h"
#include "node/balancing/job_hints.h"

namespace ssi {
namespace {

using namespace std::chrono_literals;

wire::ProcessStatus Process(std::int32_t pid, const std::string& state,
                            bool guest = false) {
  wire::ProcessStatus process;
  process.set_pid(pid);
  process.set_command("x");
  process.set_home(guest ? "n2" : "n1");
  process.set_where(state == "home" || guest ? "n1" : "n2");
  process.set_state(state);
  process.set_guest(guest);
  process.set_hops(1);
  return process;
}

// What it sends home is there at once, but for those that are stuck.
class Node {
 public:
  Steering::Respond Told() {
    return [this](const wire::Response& response) {
      told.push_back(response);
    };
  }
  // Until the loop has nothing left to do, or `done`.
  template <typename Done>
  void RunUntil(Done done) {
    for (int i = 0; i < 1000 && !done(); ++i) {
      loop.run_one_for(10ms);
      loop.restart();
    }
    REQUIRE(done());
  }
  bool Answered() { return !told.empty() && !told.back().more(); }

  Loop loop;
  std::map<std::int32_t, wire::ProcessStatus> processes;
  std::map<std::int32_t, std::string> stuck;
  std::vector<wire::Response> told;
  std::vector<std::int32_t> sent;
  bool asked = false;  // the guests, to leave
  bool leaving = false;
  int left = 0;
  Steering steering{loop, MakeHooks(), 0};

 private:
  Steering::Hooks MakeHooks() {
    Steering::Hooks hooks;
    hooks.processes = [this](const Steering::Respond& respond) {
      wire::Response response;
      for (const auto& [pid, process] : processes) {
        *response.mutable_processes()->add_processes() = process;
      }
      respond(std::move(response));
      if (asked) {
        std::erase_if(processes, [this](const auto& entry) {
          return entry.second.guest() && !stuck.contains(entry.first);
        });
      }
    };
    hooks.move = [this](const wire::MoveRequest& move,
                        const Steering::Respond& respond) {
      CHECK(move.node().empty());
      CHECK(move.asker() == wire::MoveRequest::ITS_NODE);  // else it is locked
      sent.push_back(move.pid());
      wire::Response response;
      if (stuck.contains(move.pid())) {
        response.mutable_move()->set_reason(stuck[move.pid()]);
      } else {
        bool away = processes[move.pid()].state() == "away";
        response.mutable_move()->set_outcome(away ? wire::MoveResponse::MOVED
                                                  : wire::MoveResponse::STAYED);
        processes[move.pid()].set_state("home");
      }
      respond(std::move(response));
    };
    hooks.ask_guests_to_leave = [this](const std::string&) {
      asked = true;
    };
    hooks.knows_guests = [] {
      return true;
    };
    hooks.leaving = [this] {
      leaving = true;
    };
    hooks.left = [this] {
      ++left;
    };
    return hooks;
  }
};

TEST_CASE("bring recalls remote processes and those about to leave again") {
  Node node;
  node.processes = {{1, Process(1, "away")},
                    {2, Process(2, "home")},
                    {3, Process(3, "away", true)}};
  node.steering.Bring(node.Told());
  node.RunUntil([&] { return node.Answered(); });
  CHECK(node.sent == std::vector<std::int32_t>{1, 2});
  CHECK(node.told.back().departure().all() == 1);
  CHECK(node.told.back().departure().gone() == 1);
  CHECK(node.steering.switches() == balancer::kLocalStay);
  CHECK(node.processes.contains(3));
}

TEST_CASE("the recall is repeated until the process is home") {
  Node node;
  node.processes = {{1, Process(1, "away")}};
  node.stuck[1] = "it is stopped";
  node.steering.Bring(node.Told());
  node.RunUntil([&] { return node.sent.size() > 2; });
  CHECK_FALSE(node.Answered());
  node.stuck.clear();
  node.RunUntil([&] { return node.Answered(); });
  CHECK(node.told.back().departure().stayed_size() == 0);
}

TEST_CASE("recalls stop when the switch is turned off") {
  Node node;
  node.processes = {{1, Process(1, "away")}};
  node.stuck[1] = "it is stopped";
  node.steering.Bring(node.Told());
  node.RunUntil([&] { return node.sent.size() > 1; });
  wire::SwitchesRequest off;
  off.set_off(balancer::kLocalStay);
  node.steering.Set(off, [](const auto&) {});
  node.RunUntil([&] { return node.Answered(); });
  REQUIRE(node.told.back().departure().stayed_size() == 1);
  CHECK(node.told.back().departure().stayed(0) ==
        "process 1 (x) on n2: it is stopped");
}

TEST_CASE(
    "a leaving node waits a limited time for guests and its own processes") {
  Node node;
  node.processes = {{1, Process(1, "away")}, {3, Process(3, "away", true)}};
  SECTION("all go") {
    node.steering.Leave(1min, node.Told());
    node.RunUntil([&] { return node.left > 0; });
    CHECK(node.told.back().departure().gone() == 2);
  }
  SECTION("one does not") {
    node.stuck[3] = "";
    node.steering.Leave(150ms, node.Told());
    node.RunUntil([&] { return node.left > 0; });
    REQUIRE(node.told.back().departure().stayed_size() == 1);
    CHECK(node.told.back().departure().stayed(0) == "process 3 (x) of n2");
  }
  CHECK(node.leaving);
  CHECK(node.Answered());
  CHECK(node.left == 1);
}

TEST_CASE("users cannot set internal switches") {
  Node node;
  wire::SwitchesRequest request;
  request.set_on(balancer::kOwner);
  node.steering.Set(request, node.Told());
  CHECK_FALSE(node.told.back().error().empty());
  CHECK(node.steering.switches() == 0);
}

TEST_CASE("a job's hints apply until it has been measured") {
  wire::RegisterJob job;
  job.set_memory(1000);
  balancer::ProcessView young;
  young.work = 1;
  young.used = 100ms;
  young.memory = 10;
  young.home_calls = 7;
  balancer::ProcessView old = young;
  old.used = 1min;
  SECTION("it computes") {
    job.set_bound("cpu");
    ApplyHints(job, young);
    ApplyHints(job, old);
    CHECK(young.used > 1s);
    CHECK(young.home_calls == 0);
  }
  SECTION("it reads and writes") {
    job.set_bound("io");
    ApplyHints(job, young);
    ApplyHints(job, old);
    CHECK(young.home_calls > 1000);
  }
  CHECK(young.Needs() == 1000);
  CHECK(young.memory == 10);  // a move sends no more
  CHECK(old.home_calls == 7);
  CHECK(old.used == 1min);
}

TEST_CASE("a job's memory hint applies only to its busy processes") {
  wire::RegisterJob job;
  job.set_memory(1000);
  CHECK(DeclaredMemory(job, 1) == 1000);
  CHECK(DeclaredMemory(job, 0) == 0);
  balancer::ProcessView shell;  // waits for the program
  shell.memory = 10;
  ApplyHints(job, shell);
  CHECK(shell.Needs() == 10);
}

}  // namespace
}  // namespace ssi
