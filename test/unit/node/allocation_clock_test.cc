// Tests when a node leaves its allocation.
#include "node/allocation/allocation_clock.h"

#include <catch2/catch.hpp>

#include "node/allocation/slurm_job_query.h"
#include "node/allocation/worker_lifetime.h"

namespace ssi {
namespace {

using namespace std::chrono_literals;
using Phase = AllocationClock::Phase;

// Starts at time 0, with a fallback of four hours.
struct AllocatedDaemon {
  Phase RunUntil(Nanos then) {
    while (now < then) {
      clock.Advance(now += 250ms);
      if (clock.BeginQuery()) {
        ++queries;
        if (slurm_end) {
          clock.OnAnswer(slurm_end);
        } else if (!hangs) {
          clock.OnQueryFailed();
        }
      }
      clock.UpdatePhase();
    }
    return clock.phase();
  }

  Nanos now{};
  std::optional<Nanos> slurm_end;
  bool hangs = false;
  int queries = 0;
  AllocationClock clock{0s, 4h, true};
};

TEST_CASE("an evacuation leaves at least half of the allocation") {
  CHECK(TimeToEvacuate(4h, 0) == 60s);
  CHECK(TimeToEvacuate(1min, 200'000'000) == 19s);
  CHECK(TimeToEvacuate(4h, 10'000'000'000) == 260s);
  CHECK(TimeToEvacuate(4h, UINT64_MAX) == 2h);
  CHECK(TimeToEvacuate(4h, 0, {}, 100s) == 260s);
}

TEST_CASE("a node closes and then leaves, after two queries") {
  AllocatedDaemon node;
  node.slurm_end = 1000s;
  node.clock.SetMemory(2'000'000'000);
  CHECK(node.RunUntil(860s) == Phase::kOpen);
  CHECK(node.clock.WhyTooLate(4s) == "");
  CHECK(node.clock.WhyTooLate(5s) != "");
  CHECK(node.RunUntil(899s) == Phase::kClosing);
  CHECK(node.clock.WhyTooLate(0s) != "");
  CHECK(node.RunUntil(900s) == Phase::kLeaving);
  CHECK(node.queries == 2);
  node.clock.SetMemory(0);
  CHECK(node.RunUntil(901s) == Phase::kLeaving);
  node.slurm_end = 2000s;
  CHECK(node.RunUntil(960s) == Phase::kOpen);
}

TEST_CASE("a failing squeue does not delay the evacuation") {
  AllocatedDaemon node;
  node.hangs = GENERATE(false, true);
  CHECK(node.RunUntil(4h - 61s) == Phase::kClosing);
  CHECK(node.RunUntil(4h - 60s) == Phase::kLeaving);
  CHECK(node.queries < 35);
}

TEST_CASE("a suspension moves the end, and a stall does not") {
  AllocatedDaemon node;
  node.RunUntil(1h);
  CHECK_FALSE(node.clock.OnContinue());
  const std::string kind = GENERATE("announced", "unannounced", "stall");
  if (kind == "announced") {
    node.clock.OnSuspend();
  }
  node.clock.Advance(node.now = 9h);
  CHECK(node.RunUntil(9h + 500ms) == Phase::kOpen);
  if (kind == "stall") {
    CHECK(node.RunUntil(9h + 1s) == Phase::kLeaving);
    return;
  }
  CHECK(node.clock.OnContinue());
  CHECK(node.clock.BeginQuery());
  CHECK(node.RunUntil(10h) == Phase::kOpen);
  CHECK(*node.clock.UntilEnd() == 2h);
  CHECK(node.clock.uptime() == 2h);
}

TEST_CASE("SIGTSTP without a freeze is no suspension for long") {
  AllocatedDaemon node;
  node.clock.OnSuspend();
  node.RunUntil(3s);
  CHECK_FALSE(node.clock.IsFreezeOverdue());
  node.RunUntil(10s);
  CHECK(node.clock.IsFreezeOverdue());
}

TEST_CASE("a worker exits without work or home, but never with a task") {
  using enum WorkerLifetime::Verdict;
  WorkerLifetime worker(10min);
  CHECK(worker.Update(1h, true, true) == kStay);
  CHECK(worker.Update(64min, false, true) == kStay);
  CHECK(worker.Update(65min, false, true) == kDrain);
  CHECK(worker.Update(3h, false, true) == kDrain);
  CHECK(WorkerLifetime(worker).Update(3h, false, false) == kExitWithoutHome);
  CHECK(worker.Update(3h + 10min, true, false) == kStay);
  CHECK(worker.Update(3h + 11min, true, false) == kExitIdle);
}

TEST_CASE("squeue's line for one job is found among others") {
  using enum SlurmJobStatus::State;
  const std::string array = "N/A PENDING 9\n50 SUSPENDED 8\n70 RUNNING 7\n";
  CHECK(ParseSlurmJobStatus(array, "7").value().end.value() == 70s);
  CHECK(ParseSlurmJobStatus(array, "8").value().state == kSuspended);
  CHECK(ParseSlurmJobStatus(array, "9").value().state == kOver);
  CHECK_FALSE(ParseSlurmJobStatus("NONE RUNNING 7\n", "7").value().end);
  CHECK(ParseSlurmJobStatus("error: Invalid job id specified", "7")
            .value()
            .state == kOver);
  CHECK_FALSE(ParseSlurmJobStatus("error: Socket timed out", "7"));
  CHECK_FALSE(ParseSlurmJobStatus("", "7"));
}

}  // namespace
}  // namespace ssi
