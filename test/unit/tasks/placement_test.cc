// The pure decisions about where and when a direct task runs.
#include <catch2/catch.hpp>

#include "balancer/task_nodes.h"
#include "tasks/home/task_table.h"
#include "tasks/host/held_slots.h"

namespace ssi::tasks {

namespace {

TaskEvent EventOfKind(TaskEvent::Kind kind) {
  TaskEvent event;
  event.set_kind(kind);
  return event;
}

TEST_CASE("a batch asks no more nodes than it needs, and idle ones first") {
  const std::vector<balancer::TaskNode> nodes = {{"busy", 8, 1},
                                                 {"idle", 8, 0}};
  CHECK(balancer::ChooseTaskNodes(nodes, 8, 1) ==
        std::vector<std::string>{"idle"});
  CHECK(balancer::ChooseTaskNodes(nodes, 9, 1).size() == 2);
  CHECK(balancer::SlotsFor({32, 100}, {4}) == 8);
  CHECK(balancer::SlotsFor({32, 100}, {4, 30}) == 3);
  CHECK(balancer::SlotsFor({32, 100, 0, 5}, {4, 0, 1, 2}) == 2);
}

TEST_CASE("a saved task goes first, but not to a node that cannot resume it") {
  TaskTable table;
  DirectTask& saved = table.Add({1, 0, 1, "one"});
  DirectTask& fresh = table.Add({2, 0, 2, "two"});
  table.OnStarted(saved, "first", "b");
  table.Requeue(saved, EventOfKind(TaskEvent::SAVED));
  CHECK(table.NextFor("c") == &saved);
  table.OnStarted(saved, "second", "c");
  table.Requeue(saved, EventOfKind(TaskEvent::UNFIT));
  CHECK(table.NextFor("c") == &fresh);
  CHECK(table.NextFor("b") == &saved);
  CHECK(saved.id.start() == 2);
}

TEST_CASE("a host keeps a slot between tasks, unless it is over its quota") {
  HeldSlots slots;
  wire::SlotGrant grant;
  grant.add_more()->add_cpus(3);
  grant.set_quota(1);
  slots.OnGrant(grant);
  slots.SetWanted(2);
  CHECK(slots.Trim().value().wanted() == 2);
  CHECK(slots.Take(1).value().cpus(0) == 3);
  CHECK_FALSE(slots.Take(2));
  slots.Free(1);
  CHECK_FALSE(slots.Trim());
  CHECK(slots.Take(2));
  slots.OnGrant({});
  CHECK_FALSE(slots.Trim());
  slots.Free(2);
  CHECK(slots.Trim().value().returned_size() == 1);
}

}  // namespace

}  // namespace ssi::tasks
