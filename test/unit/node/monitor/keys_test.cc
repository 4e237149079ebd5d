// What keys do, and what the daemon is asked for them.
#include <catch2/catch.hpp>

#include "node/monitor/model.h"
#include "unit/node/monitor/cluster_model.h"

namespace ssi::monitor {
namespace {

using Kind = Key::Kind;

// The request of the last key, if it makes one.
std::optional<wire::Request> Type(Model& model, const std::string& keys) {
  std::optional<wire::Request> request;
  for (char key : keys) {
    request = Press(model,
                    key == '\n'   ? Key{Kind::kEnter}
                    : key == '\t' ? Key{Kind::kTab}
                    : key == '\b' ? Key{Kind::kErase}
                                  : Key{Kind::kCharacter, key},
                    10);
  }
  return request;
}

std::vector<int> Pids(const Model& model) {
  std::vector<int> pids;
  for (const auto* process : Listed(model)) {
    pids.push_back(process->pid());
  }
  return pids;
}

TEST_CASE("the busiest process is first and chosen, and stays chosen") {
  Model model = SmallCluster();
  CHECK(Pids(model) == std::vector<int>{102, 77, 101});
  CHECK(SelectedProcess(model)->pid() == 102);
  Type(model, "sssss");  // by pid
  CHECK(model.order == Order::kPid);
  CHECK(Pids(model) == std::vector<int>{77, 101, 102});
  CHECK(SelectedProcess(model)->pid() == 102);
  Press(model, {Kind::kUp}, 10);
  CHECK(SelectedProcess(model)->pid() == 101);
  Press(model, {Kind::kPageDown}, 10);
  CHECK(SelectedProcess(model)->pid() == 102);
  Press(model, {Kind::kFirst}, 10);
  CHECK(SelectedProcess(model)->pid() == 77);
}

TEST_CASE("m, a node name prefix and Enter migrate the process") {
  Model model = SmallCluster();
  CHECK_FALSE(Type(model, "m"));
  CHECK(model.mode == Mode::kMove);
  CHECK(model.chosen_node == "n1");  // the first that is another one
  CHECK_FALSE(Type(model, "n3"));
  CHECK(model.chosen_node == "n3");
  CHECK_FALSE(Type(model, "x"));  // no such node
  CHECK(model.chosen_node == "n3");
  CHECK_FALSE(Type(model, "\b2"));
  auto request = Type(model, "\n");
  REQUIRE(request);
  CHECK(request->move().pid() == 102);
  CHECK(request->move().node() == "n2");
  CHECK(model.mode == Mode::kProcesses);
}

TEST_CASE("Esc cancels a migration prompt") {
  Model model = SmallCluster();
  Type(model, "m");
  CHECK_FALSE(Press(model, {Kind::kEscape}, 10));
  CHECK(model.mode == Mode::kProcesses);
  CHECK_FALSE(Type(model, "\n"));
}

TEST_CASE(
    "a process that exits while its node is being chosen is not migrated") {
  Model model = SmallCluster();
  Type(model, "m");
  model.processes.mutable_processes()->DeleteSubrange(1, 1);  // 102
  FixSelection(model);
  CHECK(model.mode == Mode::kProcesses);
  CHECK_FALSE(Type(model, "\n"));
}

TEST_CASE("h, l, u and b steer processes") {
  Model model = SmallCluster();
  auto home = Type(model, "h");
  REQUIRE(home);
  CHECK(home->move().pid() == 102);
  CHECK(home->move().node() == "");
  CHECK(Type(model, "l")->steer().locked());
  CHECK_FALSE(Type(model, "u")->steer().locked());
  CHECK(Type(model, "b")->has_bring());
}

TEST_CASE("a guest can be steered only from its home") {
  Model model = SmallCluster();
  Press(model, {Kind::kDown}, 10);
  REQUIRE(SelectedProcess(model)->pid() == 77);
  CHECK_FALSE(Type(model, "h"));
  CHECK(model.message ==
        "process 77 is a guest: its home node, n2, controls it");
}

TEST_CASE("a filter shows and selects only matching rows") {
  Model model = SmallCluster();
  Type(model, "/MAKE");
  CHECK(Pids(model) == std::vector<int>{101});
  CHECK(SelectedProcess(model)->pid() == 101);
  Type(model, "\n");
  CHECK(model.mode == Mode::kProcesses);
  CHECK(Pids(model).size() == 1);
  Type(model, "/q");  // part of the text, not the key
  CHECK_FALSE(model.quit);
  CHECK(Pids(model).empty());
  Press(model, {Kind::kEscape}, 10);
  CHECK(Pids(model).size() == 3);
}

TEST_CASE("without processes no key does harm") {
  Model model;
  FixSelection(model);
  for (char key : std::string("mhlus/\n?x\tq")) {
    CHECK_FALSE(Type(model, std::string(1, key)));
  }
  for (Kind kind : {Kind::kUp, Kind::kDown, Kind::kPageUp, Kind::kLast}) {
    CHECK_FALSE(Press(model, {kind}, 10));
  }
  CHECK(model.quit);
}

TEST_CASE("the result of a request is shown") {
  wire::Request request;
  request.mutable_move()->set_pid(7);
  wire::Response response;
  response.mutable_move()->set_outcome(wire::MoveResponse::MOVED);
  response.mutable_move()->set_node("n2");
  response.mutable_move()->set_milliseconds(12.34);
  CHECK(DescribeOutcome(request, response) == "process 7 is on n2 (12.3 ms)");
  response.mutable_move()->set_outcome(wire::MoveResponse::STAYED);
  response.mutable_move()->set_reason("it is stopped");
  CHECK(DescribeOutcome(request, response) ==
        "process 7 was not moved: it is stopped");
}

}  // namespace
}  // namespace ssi::monitor
