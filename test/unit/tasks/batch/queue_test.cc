// Tests the scheduling of batch lines and the progress report.
#include "tasks/batch/queue.h"

#include <catch2/catch.hpp>

#include "balancer/switches.h"
#include "base/text_format.h"
#include "tasks/batch/slots.h"
#include "tasks/batch/status_line.h"

namespace ssi::batch {
namespace {

using namespace std::chrono_literals;

Queue QueueOf(std::size_t lines) {
  Queue queue;
  for (std::size_t i = 0; i < lines; ++i) {
    queue.Add({i + 1, 0, i + 1, "line " + std::to_string(i)});
  }
  queue.Complete();
  return queue;
}

std::string Finish(Queue& queue, std::uint64_t id, bool succeeded, Nanos now) {
  const Task task = queue.End(id, now).value();
  queue.Settle(id,
               succeeded ? queue.StateAfterSuccess(id) : Queue::State::kFailed);
  return task.line;
}

TEST_CASE("blank lines and comments are no jobs") {
  for (const char* line : {"", "  \t", "# all of it", "  # indented", "\r"}) {
    CHECK(IsBlankOrComment(line));
  }
  CHECK_FALSE(IsBlankOrComment("echo # not all"));
}

TEST_CASE("many lines keep their text, in any order") {
  Queue queue = QueueOf(20'000);
  for (const std::uint64_t id : {20'000U, 1U, 9'000U, 2U, 15'000U}) {
    CHECK(queue.Reclaim(id, 0, 0s)->line == "line " + std::to_string(id - 1));
  }
  CHECK(queue.Start(9, 0s)->line == "line 2");
}

TEST_CASE("a cancelled line never waits again") {
  Queue queue = QueueOf(4);
  REQUIRE(queue.End(queue.Start(9, 0s)->id, 1s));
  queue.Retry(1, 1s);
  REQUIRE(queue.End(queue.Start(9, 0s)->id, 1s));
  REQUIRE(queue.Start(9, 0s));
  for (std::uint64_t id = 1; id <= 4; ++id) {
    CHECK(queue.Cancel(id) == id);
  }
  queue.Retry(2, 1s);
  queue.PutBack(3);
  for (std::uint64_t id = 1; id <= 4; ++id) {
    CHECK_FALSE(queue.Start(9, 1s));
    CHECK_FALSE(queue.Over());
    CHECK(queue.EndWithdrawn().value_or(Task()).id == id);
    queue.Settle(id, Queue::State::kCancelled);
  }
  queue.Wake(9s);
  CHECK(queue.Over());
  CHECK(queue.counts().cancelled == 4);
  CHECK_FALSE(queue.Cancel(1));
  CHECK_FALSE(queue.Cancel(5));
}

TEST_CASE("the tasks of one line have different serials") {
  Queue queue;
  for (std::uint64_t id = 0; const std::uint64_t line : {2U, 3U, 3U, 4U}) {
    queue.Add({++id, 0, line, "true"});
  }
  CHECK(queue.SerialOf(2) == 3);
  CHECK(queue.Cancel(4) == 3);
  CHECK(queue.Cancel(5) == 4);
}

TEST_CASE("a barrier waits for output and retries") {
  Queue queue = QueueOf(1);
  queue.AddBarrier(Barrier::kWait, 2);
  queue.Add({2, 0, 3, "merge"});
  REQUIRE(queue.End(queue.Start(9, 0s)->id, 1s));
  CHECK_FALSE(queue.PassBarrier());
  queue.Retry(1, 1s);
  CHECK_FALSE(queue.PassBarrier());
  CHECK(queue.Wake(1s) == 100ms);
  CHECK(queue.Startable(9) == 0);
  CHECK_FALSE(queue.Wake(2s));
  CHECK_FALSE(queue.Reclaim(1, 0, 2s));
  CHECK(queue.Start(9, 2s)->attempt == 1);
  Finish(queue, 1, true, 3s);
  REQUIRE(queue.PassBarrier());
  CHECK(queue.Start(9, 3s)->line == "merge");
}

TEST_CASE("no line starts beside a reclaimed one of a later stage") {
  Queue queue = QueueOf(1);
  queue.AddBarrier(Barrier::kWait, 2);
  queue.Add({7, 0, 3, "merge"});
  CHECK_FALSE(queue.Reclaim(5, 0, 0s));
  REQUIRE(queue.Reclaim(7, 0, 0s));
  CHECK(queue.Startable(9) == 0);
  queue.PutBack(7);
  CHECK(queue.Startable(9) == 1);
}

TEST_CASE("lines start in order, up to the concurrency limit") {
  Queue queue = QueueOf(4);
  auto first = queue.Start(2, 0s);
  auto second = queue.Start(2, 0s);
  CHECK(first->line == "line 0");
  CHECK(second->line == "line 1");
  CHECK_FALSE(queue.Start(2, 0s));
  CHECK(Finish(queue, second->id, true, 1s) == "line 1");
  CHECK(queue.Start(2, 1s)->line == "line 2");
  // There is room for more, then for less than there are.
  CHECK(queue.Start(3, 1s)->line == "line 3");
  Finish(queue, first->id, false, 2s);
  CHECK_FALSE(queue.Start(1, 2s));
  auto counts = queue.counts();
  CHECK(counts.running == 2);
  CHECK(counts.done == 1);
  CHECK(counts.failed == 1);
  CHECK_FALSE(queue.Over());
}

TEST_CASE("a line that could not be started is retried first") {
  Queue queue = QueueOf(2);
  queue.PutBack(queue.Start(1, 0s)->id);
  CHECK(queue.counts().running == 0);
  CHECK(queue.Start(1, 0s)->line == "line 0");
}

TEST_CASE("abandoned lines do not run") {
  Queue queue = QueueOf(3);
  auto job = queue.Start(1, 0s);
  queue.GiveUp();
  CHECK(queue.counts().not_run == 2);
  CHECK_FALSE(queue.Start(9, 0s));
  CHECK_FALSE(queue.Over());
  Finish(queue, job->id, false, 1s);
  CHECK(queue.Over());
}

TEST_CASE("an open queue is not over") {
  Queue queue;
  CHECK_FALSE(queue.Over());
  queue.Complete();
  CHECK(queue.Over());
}

TEST_CASE("the remaining time is estimated from earlier lines") {
  Queue queue = QueueOf(6);
  CHECK_FALSE(queue.TimeLeft(2, 0s));  // nothing is known yet
  auto one = queue.Start(2, 0s);
  auto two = queue.Start(2, 0s);
  Finish(queue, one->id, true, 10s);
  queue.Start(2, 10s);
  // One has its 10 s, one is over them, three wait: 40 s of work for two.
  CHECK(queue.TimeLeft(2, 10s) == 20s);
  CHECK(queue.TimeLeft(1, 10s) == 40s);
  // More at once do not make the longest shorter.
  CHECK(queue.TimeLeft(100, 10s) == 10s);
  Finish(queue, two->id, false, 30s);  // 20 s on average now
  CHECK(queue.TimeLeft(1, 30s) == 60s);
}

TEST_CASE("a line that outlasts the others has no time estimate") {
  Queue queue = QueueOf(2);
  Finish(queue, queue.Start(2, 0s)->id, true, 1s);
  queue.Start(2, 1s);
  CHECK(queue.TimeLeft(2, 1s) == 1s);
  CHECK_FALSE(queue.TimeLeft(2, 5s));
}

TEST_CASE("the status line shows progress and fits the terminal") {
  Counts counts{79, 4, 12, 1, true};
  CHECK(StatusText(counts, 72s, 79) ==
        "96 lines: 12 done, 4 running, 1 failed, ETA 1m12s");
  CHECK(StatusText(counts, 72s, 20) == "96 lines: 12 done, 4");
  CHECK(StatusText({0, 1, 0, 0, false}, std::nullopt, 79) ==
        "1+ line: 0 done, 1 running, 0 failed");
}

TEST_CASE("durations are short and rounded") {
  CHECK(FormatDuration(0s) == "0s");
  CHECK(FormatDuration(59'600ms) == "1m00s");
  CHECK(FormatDuration(185s) == "3m05s");
  CHECK(FormatDuration(2h + 10min + 59s) == "2h10m");
  CHECK(FormatDuration(99h) == "4d03h");
}

void AddNode(wire::NodesResponse& nodes, const std::string& name, unsigned cpus,
             const std::string& state, unsigned switches) {
  auto& node = *nodes.add_nodes();
  node.mutable_info()->set_name(name);
  for (unsigned cpu = 0; cpu < cpus; ++cpu) {
    node.mutable_info()->add_cpus(cpu);
  }
  node.set_state(state);
  node.mutable_load()->set_switches(switches);
  node.mutable_load()->set_guests(3);
}

TEST_CASE("the cluster takes one job for each CPU that is there for it") {
  wire::NodesResponse nodes;
  AddNode(nodes, "home", 2, "up", balancer::kNoGuests);  // not of its own
  AddNode(nodes, "good", 4, "up", 0);
  AddNode(nodes, "down", 8, "down", 0);
  AddNode(nodes, "owned", 16, "up", balancer::kOwner);
  AddNode(nodes, "full", 32, "up", balancer::kFull);
  CHECK(SlotsOf(nodes, "") == 2 + 4 + 3);
  CHECK(SlotsOf(nodes, "good") == 4);
  CHECK(SlotsOf(nodes, "down") == 1);
  CHECK(SlotsOf(nodes, "", 2) == 1 + 2 + 3);
  CHECK(SlotsOf(nodes, "", 3) == 0 + 1 + 3);
  CHECK(SlotsOf(nodes, "", 64) == 1);
  nodes.mutable_nodes(0)->mutable_load()->set_switches(balancer::kLoginNode);
  CHECK(SlotsOf(nodes, "") == 4 + 3);
  CHECK(SlotsOf(nodes, "home") == 2);
}

TEST_CASE("a login node counts while it is alone or keeps its jobs") {
  wire::NodesResponse nodes;
  AddNode(nodes, "home", 8, "up", balancer::kLoginNode);
  CHECK(SlotsOf(nodes, "") == 8);
  AddNode(nodes, "worker", 4, "up", 0);
  CHECK(SlotsOf(nodes, "") == 4);
  nodes.mutable_nodes(0)->mutable_load()->set_switches(balancer::kLoginNode |
                                                       balancer::kLocalStay);
  CHECK(SlotsOf(nodes, "") == 8 + 4);
}

}  // namespace
}  // namespace ssi::batch
