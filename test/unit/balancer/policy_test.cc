// Table-driven tests of the balancing policy.
#include "balancer/policy.h"

#include <random>

#include <catch2/catch.hpp>

#include "balancer/departures.h"
#include "balancer/successor.h"

namespace ssi::balancer {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t kGiB = std::uint64_t{1} << 30;

NodeView Node(const std::string& name, double runnable, double cpus = 1) {
  NodeView node;
  node.name = name;
  node.runnable = runnable;
  node.cpus = cpus;
  node.memory_total = 8 * kGiB;
  node.memory_free = 6 * kGiB;
  return node;
}

// One that computes, and has for ten seconds.
ProcessView Loop(std::int32_t pid, const std::string& where) {
  ProcessView loop;
  loop.pid = pid;
  loop.where = where;
  loop.work = 1;
  loop.used = 10s;
  loop.memory = 4 << 20;
  loop.settled = 1min;
  return loop;
}

std::size_t First(std::size_t) {
  return 0;
}

// "1 n1 -> n2", or "" where all stay.
std::string Chosen(const std::vector<NodeView>& nodes,
                   const std::vector<ProcessView>& processes) {
  auto choice = Decide(nodes, processes, "n1", {}, First).choice;
  return choice ? std::to_string(choice->pid) + " " + choice->from + " -> " +
                      choice->to
                : "";
}

TEST_CASE("a process that waits for files migrates to their node") {
  std::vector nodes = {Node("n1", 0), Node("n2", 0), Node("n3", 1)};
  ProcessView process = Loop(1, "n1");
  process.work = 0.1;
  process.used = 50ms;
  process.home_calls = 100'000;
  process.data = {.name = "n3", .wait = 8};
  REQUIRE(Chosen(nodes, {process}) == "1 n1 -> n3");
  SECTION("it is there, and shares the CPU") {
    process = Loop(1, "n3");
    process.data = {.name = "n3", .wait = 8};
    nodes[2].runnable = 3;
  }
  SECTION("it waited there too") {
    process.data = {.name = "n3", .wait = 8, .wait_there = 9};
  }
  SECTION("it has just arrived") {
    process.settled = 1s;
  }
  SECTION("the node is closed") {
    nodes[2].closed = "it is blocked";
  }
  CHECK(Chosen(nodes, {process}).empty());
}

TEST_CASE("a computation leaves an idle login node") {
  std::vector nodes = {Node("n1", 1), Node("n2", 0)};
  nodes[0].is_login = true;
  ProcessView loop = Loop(1, "n1");
  REQUIRE(Chosen(nodes, {loop}) == "1 n1 -> n2");
  SECTION("no login node") {
    nodes[0].is_login = false;
  }
  SECTION("full") {
    nodes[1].runnable = 1;
    CHECK(Chosen(nodes, {loop}) == "1 n1 -> n2");
    loop.used = 2s;
  }
  SECTION("young") {
    loop.used = 200ms;
  }
  SECTION("many calls") {
    loop.home_calls = 5000;
  }
  CHECK(Chosen(nodes, {loop}).empty());
}

TEST_CASE("a guest returns to a login node only if it mostly waits for it") {
  std::vector nodes = {Node("n1", 0), Node("n2", 1)};
  nodes[0].is_login = true;
  ProcessView loop = Loop(1, "n2");
  nodes[1].costs.call = 1ms;
  loop.waiting = GENERATE(0.3, 0.7);
  nodes[1].runnable = loop.work = 1 - loop.waiting;
  loop.home_calls = 1000 * loop.waiting / loop.work;
  CHECK(Chosen(nodes, {loop}) == (loop.waiting < 0.5 ? "" : "1 n2 -> n1"));
  nodes[0].is_login = false;
  CHECK(Chosen(nodes, {loop}) == "1 n2 -> n1");
}

TEST_CASE("a login node is the best node only if no other is open") {
  std::vector nodes = {Node("n1", 0), Node("n2", 3)};
  nodes[0].is_login = true;
  CHECK(Place(nodes, Loop(1, ""), "n1", {}, First) == "n2");
  nodes[1].closed = "it is full";
  CHECK(Place(nodes, Loop(1, ""), "n1", {}, First) == "n1");
}

TEST_CASE("one of two loops goes to the idle node") {
  CHECK(Chosen({Node("n1", 2), Node("n2", 0)},
               {Loop(1, "n1"), Loop(2, "n1")}) == "1 n1 -> n2");
  CHECK(Chosen({Node("n1", 1), Node("n2", 1)},
               {Loop(1, "n1"), Loop(2, "n2")}) == "");
}

TEST_CASE("a node that is suspended or ends too soon is no target") {
  std::vector nodes = {Node("n1", 2), Node("n2", 0)};
  const ProcessView loop = Loop(1, "n1");
  const Nanos move = Costs().MigrationTime(loop.memory);
  nodes[1].time_left = 9 * move;
  CHECK(Chosen(nodes, {loop}).empty());
  nodes[1].time_left = 11 * move;
  CHECK(Chosen(nodes, {loop}) == "1 n1 -> n2");
  nodes[1].suspended = true;
  CHECK(Chosen(nodes, {loop}).empty());
}

TEST_CASE("a guest does not return to a login node for speed") {
  std::vector nodes = {Node("n1", 0), Node("n2", 3)};
  ProcessView guest = Loop(1, "n2");
  CHECK(Chosen(nodes, {guest}) == "1 n2 -> n1");
  nodes[0].is_login = true;
  CHECK(Chosen(nodes, {guest}).empty());
  guest.waiting = 0.5;
  CHECK(Chosen(nodes, {guest}) == "1 n2 -> n1");
  nodes[1].suspended = true;
  CHECK(Chosen(nodes, {guest}).empty());
}

TEST_CASE("a successor has a free CPU if possible, and outlasts the source") {
  std::vector nodes = {Node("n1", 0), Node("old", 1), Node("full", 1),
                       Node("free", 0)};
  nodes[1].allocation = "7";
  nodes[3].time_left = 1h;
  ProcessView guest = Loop(1, "old");
  REQUIRE(ChooseSuccessor(nodes, guest) == "free");
  std::string expected = "full";
  SECTION("same allocation") {
    nodes[3].allocation = "7";
  }
  SECTION("no time") {
    nodes[3].time_left = 1ms;
  }
  SECTION("no memory") {
    nodes[3].memory_free = guest.memory - 1;
  }
  SECTION("suspended") {
    nodes[3].suspended = true;
  }
  SECTION("not near") {
    guest.near = {"old", "full"};
  }
  SECTION("another stays longer") {
    nodes[2].runnable = 0.2;
  }
  SECTION("all have refused") {
    guest.refused = {"full", "free"};
    expected = "home";
  }
  SECTION("home ends too") {
    nodes[0].allocation = "7";
    expected = "home";
  }
  CHECK(ChooseSuccessor(nodes, guest).value_or("home") == expected);
}

TEST_CASE("a crowd is spread over its successors by their CPUs") {
  Departures departures;
  int on_small = 0;
  for (int pid = 1; pid <= 16; ++pid) {
    std::vector nodes = {Node("n1", 0), Node("small", 0, 2),
                         Node("large", 0, 6)};
    departures.Count(nodes, 0s);
    const auto to = ChooseSuccessor(nodes, Loop(pid, "old"));
    REQUIRE(to);
    departures.Add({pid, "old", *to, ""}, Loop(pid, "old"), 0s);
    on_small += to == "small" ? 1 : 0;
  }
  CHECK(on_small == 4);
}

TEST_CASE("Choose makes the choice of Decide") {
  std::mt19937 random(GENERATE(range(0U, 500U)));
  auto below = [&random](unsigned limit) {
    return static_cast<int>(random() % limit);
  };
  std::vector<NodeView> nodes;
  for (const char* name : {"n1", "n2", "n3", "n4"}) {
    nodes.push_back(Node(name, below(8), 1 + below(4)));
    nodes.back().speed = 0.5 + 0.5 * below(4);
    nodes.back().memory_free = random() % 8 * kGiB;
  }
  std::vector<ProcessView> processes;
  for (int pid = 1; pid <= 12; ++pid) {
    auto& process =
        processes.emplace_back(Loop(pid, nodes[random() % nodes.size()].name));
    process.used = 100ms * below(200);
    process.work = 1 + below(2);
    process.nice = below(3);
    process.memory <<= random() % 8;
    process.home_calls = 1000 * below(3);
    process.waiting = below(30) == 0 ? 0.3 : 0;
  }
  const Choice full =
      Decide(nodes, processes, "n1", {}, First).choice.value_or(Choice());
  const Choice pruned =
      Choose(nodes, processes, "n1", {}, First).value_or(Choice());
  CHECK(pruned.pid == full.pid);
  CHECK(pruned.to == full.to);
}

TEST_CASE("a guest gets almost no CPU next to the owner's programs") {
  NodeView away = Node("n2", 1);
  CHECK(Chosen({Node("n1", 3), away}, {Loop(1, "n1")}) == "1 n1 -> n2");
  away.owner = 1;
  CHECK(Chosen({Node("n1", 3), away}, {Loop(1, "n1")}) == "");
  away.runnable = 2;
  CHECK(Chosen({Node("n1", 3), away}, {Loop(1, "n2")}) == "1 n2 -> n1");
}

TEST_CASE("one loop alone stays at home, whatever is free elsewhere") {
  CHECK(Chosen({Node("n1", 1), Node("n2", 0, 16)}, {Loop(1, "n1")}) == "");
  CHECK(Chosen({Node("n1", 1.05), Node("n2", 0)}, {Loop(1, "n1")}) == "");
}

TEST_CASE("a load difference of one process causes no migration") {
  CHECK(Chosen({Node("n1", 3), Node("n2", 2)}, {Loop(1, "n1")}) == "");
  CHECK(Chosen({Node("n1", 4), Node("n2", 2)}, {Loop(1, "n1")}) ==
        "1 n1 -> n2");
}

TEST_CASE("more CPUs take more") {
  CHECK(Chosen({Node("n1", 6, 2), Node("n2", 6, 4), Node("n3", 6, 8)},
               {Loop(1, "n1")}) == "1 n1 -> n3");
}

TEST_CASE("faster CPUs take more, and a loop that is alone as well") {
  NodeView fast = Node("n2", 0);
  fast.speed = 2;
  CHECK(Chosen({Node("n1", 1), fast}, {Loop(1, "n1")}) == "1 n1 -> n2");
  fast.runnable = 1;  // half of a CPU of 2 is as much as it has
  CHECK(Chosen({Node("n1", 1), fast}, {Loop(1, "n1")}) == "");
  CHECK(Chosen({Node("n1", 2), fast}, {Loop(1, "n1")}) == "1 n1 -> n2");
}

TEST_CASE("a slow node is no help unless home is fuller still") {
  NodeView slow = Node("n2", 0);
  slow.speed = 0.5;
  CHECK(Chosen({Node("n1", 2), slow}, {Loop(1, "n1")}) == "");
  CHECK(Chosen({Node("n1", 3), slow}, {Loop(1, "n1")}) == "1 n1 -> n2");
}

// A library that is loaded there may choose instructions that home lacks.
TEST_CASE("a node whose CPU can do more than home's is the second choice") {
  NodeView more = Node("n2", 0);
  more.has_extra_cpu_features = true;
  CHECK(Chosen({Node("n1", 2), more, Node("n3", 0.3)}, {Loop(1, "n1")}) ==
        "1 n1 -> n3");
  // Where there is no other one, it must be worth it.
  CHECK(Chosen({Node("n1", 2), more}, {Loop(1, "n1")}) == "1 n1 -> n2");
  auto decision =
      Decide({Node("n1", 3, 2), more}, {Loop(1, "n1")}, "n1", {}, First);
  CHECK_FALSE(decision.choice);
  CHECK(decision.findings.at(0).why ==
        "0.67 of a CPU here, 1.00 on n2, whose CPU has features that the home "
        "node lacks");
  // What is on such a node already loses nothing by another one.
  NodeView busy = Node("n3", 2);
  busy.has_extra_cpu_features = true;
  CHECK(Chosen({Node("n1", 4), more, busy}, {Loop(1, "n3")}) == "1 n3 -> n2");
}

TEST_CASE("a niced process gains more from its own CPU and migrates first") {
  ProcessView nice = Loop(2, "n1");
  nice.nice = 10;
  CHECK(Chosen({Node("n1", 2), Node("n2", 0)}, {Loop(1, "n1"), nice}) ==
        "2 n1 -> n2");
}

TEST_CASE("a guest migrates home or onward to whichever node is free") {
  CHECK(Chosen({Node("n1", 0), Node("n2", 3)}, {Loop(1, "n2")}) ==
        "1 n2 -> n1");
  CHECK(Chosen({Node("n1", 3), Node("n2", 3), Node("n3", 0)},
               {Loop(1, "n2")}) == "1 n2 -> n3");
}

TEST_CASE("a new or newly arrived process stays for a while") {
  std::vector<NodeView> nodes = {Node("n1", 2), Node("n2", 0)};
  ProcessView young = Loop(1, "n1");
  young.used = 50ms;
  CHECK(Chosen(nodes, {young}) == "");
  ProcessView arrived = Loop(1, "n1");
  arrived.settled = 1s;
  CHECK(Chosen(nodes, {arrived}) == "");
}

TEST_CASE("a process that would mostly call home stays there") {
  std::vector<NodeView> nodes = {Node("n1", 2), Node("n2", 0)};
  ProcessView reader = Loop(1, "n1");
  reader.home_calls = 100'000;
  CHECK(Chosen(nodes, {reader}) == "");
  CHECK(Chosen(nodes, {reader, Loop(2, "n1")}) == "2 n1 -> n2");
  // And it comes back from where it finds that out.
  reader.where = "n2";
  CHECK(Chosen({Node("n1", 1), Node("n2", 1)}, {reader}) == "1 n2 -> n1");
}

TEST_CASE("a whole job migrates less often because its downtime is longer") {
  std::vector<NodeView> nodes = {Node("n1", 2), Node("n2", 0)};
  ProcessView job = Loop(1, "n1");
  job.whole = true;
  CHECK(Chosen(nodes, {job}) == "1 n1 -> n2");
  job.settled = 5s;
  CHECK(Chosen(nodes, {job}) == "");
  job.settled = 1min;
  job.used = 200ms;  // for a process enough
  CHECK(Chosen(nodes, {job}) == "");
  job.whole = false;
  CHECK(Chosen(nodes, {job}) == "1 n1 -> n2");
}

TEST_CASE("a large process migrates only if it has long to run") {
  std::vector<NodeView> nodes = {Node("n1", 2), Node("n2", 0)};
  ProcessView large = Loop(1, "n1");
  large.memory = 4 * kGiB;
  large.used = 3s;
  CHECK(Chosen(nodes, {large}) == "");
  large.used = 10min;
  CHECK(Chosen(nodes, {large}) == "1 n1 -> n2");
}

TEST_CASE("memory outranks the CPUs") {
  NodeView full = Node("n1", 1);
  full.memory_free = kGiB / 4;
  NodeView busy = Node("n2", 4);
  ProcessView large = Loop(1, "n1");
  large.memory = 3 * kGiB;
  CHECK(Chosen({full, busy}, {large, Loop(2, "n1")}) == "1 n1 -> n2");
  CHECK(Decide({full, busy}, {large}, "n1", {}, First).choice->for_memory);
  CHECK_FALSE(
      Decide({Node("n1", 2), Node("n2", 0)}, {Loop(1, "n1")}, "n1", {}, First)
          .choice->for_memory);
  busy.memory_free = 2 * kGiB;  // it would not fit there
  CHECK(Chosen({full, busy}, {large}) == "");
}

TEST_CASE("a growing process leaves before its node is full") {
  ProcessView growing = Loop(1, "n1");
  growing.memory = kGiB;
  NodeView here = Node("n1", 1);
  here.memory_free = 2 * kGiB;
  NodeView busy = Node("n2", 4);
  CHECK(Chosen({here, busy}, {growing}) == "");
  growing.growth = 0.5 * kGiB;  // a second: 0.5 GiB are free in three
  CHECK(Chosen({here, busy}, {growing}) == "1 n1 -> n2");
  busy.memory_free = 3 * kGiB;  // enough for now, but not in three seconds
  CHECK(Chosen({here, busy}, {growing}) == "");
}

TEST_CASE("the target must have room for a process's future memory") {
  std::vector<NodeView> nodes = {Node("n1", 2), Node("n2", 0)};
  ProcessView loop = Loop(1, "n1");
  loop.need = 4 * kGiB;
  CHECK(Chosen(nodes, {loop}) == "1 n1 -> n2");
  loop.need = 6 * kGiB;
  CHECK(Chosen(nodes, {loop}) == "");
}

TEST_CASE(
    "memory pressure counts as shortage, and small processes do not help") {
  NodeView thrashing = Node("n1", 1);
  thrashing.memory_pressure = 0.4;
  ProcessView large = Loop(1, "n1");
  large.memory = kGiB;
  CHECK(Chosen({thrashing, Node("n2", 1)}, {Loop(2, "n1"), large}) ==
        "1 n1 -> n2");
  CHECK(Chosen({thrashing, Node("n2", 1)}, {Loop(2, "n1")}) == "");
}

TEST_CASE("a job that is to be near some nodes goes to no others") {
  ProcessView loop = Loop(1, "n1");
  loop.near = {"n3"};
  CHECK(Chosen({Node("n1", 3), Node("n2", 0), Node("n3", 1)}, {loop}) ==
        "1 n1 -> n3");
  loop.where = "n3";  // home is always good
  CHECK(Chosen({Node("n1", 0), Node("n2", 0), Node("n3", 3)}, {loop}) ==
        "1 n3 -> n1");
}

TEST_CASE("a node that takes no guests gets none") {
  NodeView closed = Node("n2", 0);
  closed.closed = "its owner needs it";
  CHECK(Chosen({Node("n1", 2), closed}, {Loop(1, "n1")}) == "");
}

TEST_CASE("a node that refused a process is passed over, others are not") {
  std::vector<NodeView> nodes = {Node("n1", 2), Node("n2", 0), Node("n3", 0)};
  ProcessView loop = Loop(1, "n1");
  CHECK(Chosen(nodes, {loop}) == "1 n1 -> n2");
  loop.refused = {"n2"};
  CHECK(Chosen(nodes, {loop}) == "1 n1 -> n3");
  auto decision = Decide(nodes, {loop}, "n1", {}, First);
  CHECK(decision.findings[0].nodes[0].closed ==
        "it could not go there a moment ago");
}

// What people are told: "kind: why".
std::string Found(const std::vector<NodeView>& nodes,
                  const ProcessView& process) {
  auto decision = Decide(nodes, {process}, "n1", {}, First);
  REQUIRE(decision.findings.size() == 1);
  const auto& found = decision.findings[0];
  return (found.to.empty() ? "stays: " : "to " + found.to + ": ") + found.why;
}

TEST_CASE("each process has its reason, with the numbers") {
  std::vector<NodeView> nodes = {Node("n1", 2), Node("n2", 0)};
  ProcessView loop = Loop(1, "n1");
  CHECK(Found(nodes, loop) == "to n2: balance: 1.00 of a CPU there, 0.50 here");
  loop.settled = 1s;
  CHECK(Found(nodes, loop) == "stays: it has just arrived on n1");
  loop = Loop(1, "n1");
  loop.used = 10ms;
  CHECK(Found(nodes, loop) == "stays: it has used too little CPU time so far");
  loop.work = 0.1;
  CHECK(Found(nodes, loop) == "stays: it is mostly idle");
  loop = Loop(1, "n1");
  nodes[1].runnable = 1;
  CHECK(Found(nodes, loop) ==
        "stays: 0.50 of a CPU here, 0.50 on n2, the best alternative");
  nodes[1].closed = "it is full";
  CHECK(Found(nodes, loop) == "stays: no other node can take it");
  auto decision = Decide(nodes, {loop}, "n1", {}, First);
  CHECK(decision.findings[0].nodes[1].closed == "it is full");
  nodes[0].keeps = true;
  CHECK(Found(nodes, loop) == "stays: n1 is set to keep its processes");
}

TEST_CASE("the cost of a call is each node's latency") {
  NodeView near = Node("n2", 0.2);
  NodeView far = Node("n3", 0);
  far.costs.call = 10ms;
  ProcessView reader = Loop(1, "n1");
  reader.home_calls = 100;
  CHECK(Chosen({Node("n1", 2), far}, {reader}) == "");
  CHECK(Chosen({Node("n1", 2), near, far}, {reader}) == "1 n1 -> n2");
  CHECK(Chosen({Node("n1", 2), far}, {Loop(1, "n1")}) == "1 n1 -> n3");
  reader.home_calls = 0;
  reader.home_bytes = 100e6;
  far.costs.call = 100us;
  CHECK(Chosen({Node("n1", 2), far}, {reader}) == "1 n1 -> n3");
  far.costs.bytes_per_second = 10e6;
  CHECK(Chosen({Node("n1", 2), far}, {reader}) == "");
}

TEST_CASE("a process that forks constantly stays with its children") {
  std::vector<NodeView> nodes = {Node("n1", 3), Node("n2", 0)};
  ProcessView make = Loop(1, "n1");
  make.returns = 50;  // for each second of CPU time
  CHECK(Found(nodes, make) ==
        "stays: 0.33 of a CPU here, 0.21 on n2, the best alternative: it would "
        "return home too often, as for children or shared memory");
  make.returns = 0.1;  // it mostly computes
  CHECK(Chosen(nodes, {make}) == "1 n1 -> n2");
}

TEST_CASE("a guest that waits for home comes back, and first") {
  ProcessView waits = Loop(1, "n2");
  waits.work = 0.1;  // it hardly computes: that is why
  waits.used = 20ms;
  waits.settled = 300ms;
  waits.home_calls = 4000;
  waits.waiting = 0.8;
  std::vector<NodeView> nodes = {Node("n1", 2), Node("n2", 0.1), Node("n3", 0)};
  for (auto& node : nodes) {
    node.costs.call = 1ms;
  }
  CHECK(Chosen(nodes, {Loop(2, "n1"), waits}) == "1 n2 -> n1");
  CHECK(Found(nodes, waits) ==
        "to n1: it spends 80 % of its time waiting for its home node");
  // It would get less CPU time there than the latency leaves it now.
  waits.work = 0.8;
  waits.used = 10s;
  waits.home_calls = 250;
  waits.waiting = 0.2;
  nodes[0].runnable = 8;
  CHECK(Chosen(nodes, {waits}) == "");
  // At home there is no latency to wait for.
  waits.where = "n1";
  waits.work = 0.1;
  CHECK(Found(nodes, waits) == "stays: it has just arrived on n1");
}

// A cluster as it may be at any moment.
struct Scene {
  std::vector<NodeView> nodes;
  std::vector<ProcessView> loops;
};

Scene RandomScene(std::mt19937& random) {
  auto below = [&random](unsigned end) {
    return static_cast<int>(random() % end);
  };
  Scene made;
  for (int i = 1; i <= 12; ++i) {
    made.nodes.push_back(
        Node("n" + std::to_string(i), below(12), 1 + below(4)));
    made.nodes.back().speed = 0.5 * (1 + below(4));
    made.nodes.back().costs.call = 100us * (1 + below(50));
  }
  for (int pid = 1; pid <= 8; ++pid) {
    made.loops.push_back(Loop(pid, "n" + std::to_string(1 + below(12))));
    ProcessView& loop = made.loops.back();
    loop.used = 1s * below(20);
    loop.nice = 5 * below(2);
    loop.home_calls = 500 * below(3);
    loop.returns = below(3);
    loop.waiting = 0.3 * below(3);
    loop.need = kGiB * static_cast<unsigned>(below(7));
    loop.refused = {"n" + std::to_string(1 + below(12))};
  }
  return made;
}

TEST_CASE("for any loads a migration benefits the migrated process") {
  std::mt19937 random(1);
  int moves = 0;
  for (int round = 0; round < 500; ++round) {
    Scene scene = RandomScene(random);
    auto decision =
        Decide(scene.nodes, scene.loops, "n1", {},
               [&random](std::size_t end) { return random() % end; });
    REQUIRE(decision.findings.size() == scene.loops.size());
    if (!decision.choice) {
      continue;
    }
    ++moves;
    const auto& choice = *decision.choice;
    auto index = static_cast<std::size_t>(choice.pid - 1);
    const auto& found = decision.findings[index];
    auto at = [&found](const std::string& node) {
      return *std::ranges::find(found.nodes, node, &Candidate::node);
    };
    CHECK(found.kind == Finding::Kind::kShouldMigrate);
    CHECK(found.to == choice.to);
    CHECK(choice.to != choice.from);
    CHECK(choice.to != scene.loops[index].refused[0]);
    CHECK(at(choice.to).closed.empty());
    bool memory = choice.why.find("memory") != std::string::npos;
    CHECK((memory || at(choice.to).speed > 1.04 * at(choice.from).speed));
  }
  CHECK(moves > 100);
}

TEST_CASE("a program that begins is placed by the same costs") {
  auto placed = [](const std::vector<NodeView>& nodes,
                   const ProcessView& process) {
    return Place(nodes, process, "n1", {}, First);
  };
  ProcessView computes;
  computes.work = 1;
  CHECK(placed({Node("n1", 0), Node("n2", 0)}, computes) == "n1");
  CHECK(placed({Node("n1", 1), Node("n2", 0)}, computes) == "n2");
  ProcessView calls = computes;
  calls.home_calls = 100'000;
  CHECK(placed({Node("n1", 1), Node("n2", 0)}, calls) == "n1");
  ProcessView large = computes;
  large.memory = 4 * kGiB;
  NodeView small = Node("n1", 0);
  small.memory_free = 2 * kGiB;
  CHECK(placed({small, Node("n2", 1)}, large) == "n2");
}

TEST_CASE("a simulated cluster comes to rest, balanced") {
  constexpr int kLoops = 12;
  std::vector<ProcessView> loops;
  for (int i = 0; i < kLoops; ++i) {
    loops.push_back(Loop(i + 1, "n1"));
  }
  int moves = 0;
  for (; moves < 2 * kLoops; ++moves) {
    std::vector<NodeView> nodes = {Node("n1", 0), Node("n2", 0), Node("n3", 0)};
    for (const auto& loop : loops) {
      std::ranges::find(nodes, loop.where, &NodeView::name)->runnable += 1;
    }
    auto choice = Decide(nodes, loops, "n1", {}, First).choice;
    if (!choice) {
      for (const auto& node : nodes) {
        CHECK(node.runnable * 3 == kLoops);
      }
      break;
    }
    std::ranges::find(loops, choice->pid, &ProcessView::pid)->where =
        choice->to;
  }
  CHECK(moves == kLoops * 2 / 3);
}

TEST_CASE("a large process stays until migrating costs a tenth of its age") {
  NodeView away = Node("n2", 0);
  away.costs.bytes_per_second = 100e6;
  ProcessView large = Loop(1, "n1");
  large.memory = 500'000'000;
  large.used = 24s;  // in 48 s
  const auto early = Decide({Node("n1", 2), away}, {large}, "n1", {}, First);
  CHECK_FALSE(early.choice);
  CHECK_THAT(early.findings.at(0).why,
             Catch::Contains("its memory would take 5.0 s to transfer"));
  large.used = 26s;
  CHECK(Chosen({Node("n1", 2), away}, {large}) == "1 n1 -> n2");
  ProcessView small = Loop(1, "n1");
  small.used = 150ms;
  CHECK(Chosen({Node("n1", 2), away}, {small}) == "1 n1 -> n2");
  // Of a known program nothing has to be guessed.
  large.used = 1s;
  large.expected = 20s;
  CHECK(Chosen({Node("n1", 2), away}, {large}) == "1 n1 -> n2");
}

}  // namespace
}  // namespace ssi::balancer
