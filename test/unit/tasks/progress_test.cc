// The pure decisions about tasks in allocations: when they are saved, what they
// wait for, and when they fail.
#include <catch2/catch.hpp>

#include "tasks/home/pool_outlook.h"
#include "tasks/host/eviction.h"

namespace ssi::tasks {

namespace {

using namespace std::chrono_literals;
using Catch::Contains;

constexpr NodeTerms kFreshWorker{4h, true, true, true};
constexpr NodeTerms kOldWorker{1h, true, true, false};

TaskEvent EndBy(TaskEvent::Cause cause, Nanos unsaved,
                TaskEvent::Kind kind = TaskEvent::INTERRUPTED) {
  TaskEvent end;
  end.set_kind(kind);
  end.set_cause(cause);
  end.set_unsaved_time(unsaved.count());
  end.set_not_saved("Disk quota exceeded");
  return end;
}

// Returns 100 if it never fails.
int TriesOf(const NodeTerms& terms, const std::vector<TaskEvent>& events,
            bool was_alone = true) {
  TaskProgress progress;
  int tries = 0;
  for (; tries < 100 && progress.WhyHopeless(2).empty(); ++tries) {
    progress.OnStarted(terms, tries * 5h);
    for (const TaskEvent& event : events) {
      progress.OnEvent(event, tries * 5h + 1min, was_alone);
    }
  }
  return tries;
}

TEST_CASE("the more a loss costs, the fewer tries a task gets") {
  CHECK(TriesOf(kFreshWorker, {EndBy(TaskEvent::TIME_LIMIT, 4h)}) == 2);
  CHECK(TriesOf(kOldWorker, {EndBy(TaskEvent::TIME_LIMIT, 1h)}) == 5);
  CHECK(TriesOf(kFreshWorker, {EndBy(TaskEvent::NOTICE, 1h)}) == 5);
  CHECK(TriesOf(kFreshWorker, {EndBy(TaskEvent::NOTICE, 9s)}) == 20);
  CHECK(TriesOf({}, {EndBy(TaskEvent::NODE_LOST, 0s)}) == 5);
  CHECK(TriesOf({}, {EndBy(TaskEvent::HOST_DIED, 0s)}) == 5);
  CHECK(TriesOf({}, {EndBy(TaskEvent::HOST_DIED, 0s)}, false) == 7);
}

TEST_CASE("checkpoints keep a task alive only if it runs between them") {
  const auto checkpoint = EndBy({}, 0s, TaskEvent::CHECKPOINTED);
  CHECK(TriesOf(kFreshWorker,
                {checkpoint, EndBy(TaskEvent::TIME_LIMIT, 9min)}) == 100);
  auto saved = EndBy(TaskEvent::TIME_LIMIT, 0s, TaskEvent::SAVED);
  CHECK(TriesOf(kFreshWorker, {checkpoint, saved}) == 3);
  CHECK(TriesOf({2min, true, true, true},
                {EndBy(TaskEvent::OTHER, 0s, TaskEvent::SAVED)}) == 3);
  saved.set_saved_time(Nanos(1min).count());
  CHECK(TriesOf(kFreshWorker, {checkpoint, saved}) == 100);
  CHECK(TriesOf(kFreshWorker,
                {EndBy(TaskEvent::OTHER, 0s, TaskEvent::SAVED)}) == 100);
}

TEST_CASE("checkpoints that count as none are no progress") {
  auto running = EndBy({}, 0s, TaskEvent::RUNNING);
  running.set_is_from_zero(true);
  const auto end = EndBy(TaskEvent::TIME_LIMIT, 4h);
  CHECK(TriesOf(kFreshWorker, {running, end}) == 2);
  TaskProgress progress;
  for (const Nanos start : {0h, 5h}) {
    CHECK(progress.WhyHopeless(2).empty());
    progress.OnStarted(kFreshWorker, start);
    progress.OnEvent(running, start);
    progress.OnEvent(EndBy({}, 0s, TaskEvent::CHECKPOINTED), start + 2s);
    progress.VoidCheckpoints();
    progress.OnEvent(end, start + 4h);
  }
  CHECK_THAT(progress.WhyHopeless(2), Contains("outlasts a whole allocation"));
}

TEST_CASE("a task avoids a node with too little time left") {
  TaskProgress progress;
  progress.OnStarted(kFreshWorker, 0s);
  CHECK(progress.Fits(kOldWorker));
  SECTION("to finish") {
    progress.OnEvent(EndBy(TaskEvent::TIME_LIMIT, 5h), 5h);
    CHECK_THAT(progress.WhyHopeless(1),
               Contains("quota") && Contains("longer time limit"));
  }
  SECTION("to be worth the move") {
    auto saved = EndBy(TaskEvent::NOTICE, 0s, TaskEvent::SAVED);
    saved.set_move_time(Nanos(20min).count());
    progress.OnEvent(saved, 1h);
  }
  CHECK_FALSE(progress.Fits(kOldWorker));
  CHECK(progress.Fits(kFreshWorker));
  CHECK(progress.Fits({}));
}

TEST_CASE("only successive workers use up the tries to resume a task") {
  TaskProgress progress;
  NodeTerms terms = kFreshWorker;
  for (const auto joined : {0h, 0h, 0h, 1h, 1h, 2h}) {
    CHECK_FALSE(progress.restores().AreUsedUp());
    terms.joined_at = joined;
    progress.OnStarted(terms, joined);
    progress.OnEvent(EndBy({}, 0s, TaskEvent::UNFIT), joined + 1s);
  }
  CHECK(progress.restores().AreUsedUp());
}

TEST_CASE("checkpoints in an allocation begin early and thin out") {
  SaveHistory saves;
  saves.OnRunning(1ms, false);
  CHECK(saves.NextCheckpoint(10min, 200 << 20, 0s) == 6s);
  CHECK(saves.NextCheckpoint(10min, 0, 20s) == 30s);
  std::vector<Nanos> times;
  while (const auto next = saves.NextCheckpoint(2min, 0, 0s)) {
    times.push_back(*next);
    saves.OnFrozen(*next);
    saves.OnSaved(*next);
  }
  CHECK(times == std::vector<Nanos>{2s, 17s, 34s, 68s, 136s});
}

TEST_CASE("a task that cannot be saved may run until just before the end") {
  CHECK(TimeToFinish(60s) == 55s);
  CHECK(TimeToFinish(1s) == 0s);
  CHECK(TimeToFinish(0s) == 10s);
}

struct WatchedPool {
  WatchedPool() {
    nodes.add_nodes()->mutable_info()->set_name("home");
    pool.set_name("short");
    pool.set_state("active");
    outlook.OnNodes(nodes, 0s);
  }
  void Join(const std::string& name, Nanos now) {
    wire::NodeStatus& node = *nodes.add_nodes();
    node.mutable_info()->set_name(name);
    node.mutable_info()->set_batch_job(name);
    node.mutable_info()->set_pool_tag("tag");
    node.mutable_load()->set_time_left(3600);
    outlook.OnNodes(nodes, now);
  }
  Options options;
  PoolOutlook outlook{options};
  wire::NodesResponse nodes;
  wire::WorkerPool& pool = *nodes.add_pools();
};

TEST_CASE_METHOD(WatchedPool, "a batch knows the state of a pool's jobs") {
  wire::WorkerJob& job = *pool.add_workers();
  job.set_job("812");
  job.set_state("queued");
  job.set_reason("Priority");
  outlook.OnNodes(nodes, 1s);
  CHECK(outlook.Describe() == "job 812 of pool short is queued (Priority)");
  job.set_node("a");
  job.set_state("suspended");
  pool.set_state("paused");
  outlook.OnNodes(nodes, 2s);
  CHECK(outlook.IsSuspended("a"));
  CHECK_THAT(outlook.Describe(), Contains("workers resume"));
  pool.set_reason("paused by the user");
  outlook.OnNodes(nodes, 3s);
  CHECK(outlook.Describe() == "pool short is paused by the user");
  CHECK(outlook.ExpectsWorker());
  CHECK_FALSE(outlook.ExpectsWorkerSoon());
}

TEST_CASE_METHOD(WatchedPool, "a worker is fresh only at first") {
  Join("a", 1s);
  Join("b", 20min);
  CHECK_FALSE(outlook.TermsOf("a").is_fresh);
  CHECK(outlook.TermsOf("b").is_fresh);
}

TEST_CASE_METHOD(WatchedPool, "a pool of small workers is useless") {
  options.request.cpus_per_rank = 8;
  CHECK(outlook.ExpectsWorker());
  pool.set_cpus(4);
  outlook.OnNodes(nodes, 1s);
  CHECK_THAT(outlook.WhyUseless(), Contains("8 CPUs") && Contains("--cpus"));
}

TEST_CASE_METHOD(WatchedPool, "one bad machine does not make a pool useless") {
  Join("a", 1s);
  outlook.OnUsable("a");
  Nanos now = 1h;
  for (const char* name : {"b", "c", "d"}) {
    CHECK(outlook.ExpectsWorker());
    Join(name, now += 1h);
    for (int i = 0; i < 5; ++i) {
      outlook.OnRefused(name, "it does not share /data", now += 1min);
    }
  }
  CHECK_THAT(outlook.WhyUseless(), Contains("/data"));
}

}  // namespace

}  // namespace ssi::tasks
