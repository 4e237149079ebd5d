// Tests the decisions of exec-time placement against a simulated job.
#include "balancer/placement_queue.h"

#include <algorithm>
#include <random>

#include <catch2/catch.hpp>

namespace ssi::balancer {
namespace {

using namespace std::chrono_literals;
using State = QueuedTask::State;

constexpr std::uint64_t kMiB = 1 << 20;
constexpr Nanos kStep = 10ms;

struct Behavior {
  ProgramFacts facts{"work", "work"};
  Nanos length = 2s;
  Nanos loading{};  // at its start, with 4,000 reads a second
  std::uint64_t memory = kMiB;
  int barrier = 0;    // it makes no progress until so many are running
  bool spins = true;  // at the barrier
};

SlotOffer OfferOf(unsigned slots, bool is_login_node = false) {
  SlotOffer offer{.home_memory_free = 1000 * kMiB,
                  .is_login_node = is_login_node};
  if (slots > 0) {
    offer.nodes.push_back({"b", slots, 100'000 * kMiB});
  }
  return offer;
}

struct SimulatedJob {
  struct Process {
    Behavior behavior;
    HomeSample sample{};
    Nanos done{};
    Nanos away{};
  };

  explicit SimulatedJob(const SlotOffer& offer) { queue.SetOffer(offer); }

  void Start(int count, const Behavior& behavior = {}) {
    for (int i = 0; i < count; ++i) {
      processes[++last_pid] = {behavior};
      queue.Begin(last_pid, 0, behavior.facts, {}, State::kWaiting, now);
    }
  }

  [[nodiscard]] int Count(bool (QueuedTask::*property)() const) const {
    return static_cast<int>(
        std::ranges::count_if(processes, [&](const auto& entry) {
          return (queue.Find(entry.first)->*property)();
        }));
  }

  // Returns whether it has ended.
  bool Advance(int pid, Process& process) {
    const Behavior& behavior = process.behavior;
    const bool is_blocked = most_running < behavior.barrier;
    const Nanos cpu = is_blocked && !behavior.spins &&
                              process.sample.cpu + process.away > 100ms
                          ? 0ms
                          : kStep;
    process.done += is_blocked ? 0ms : kStep;
    if (queue.Find(pid)->HasSlot()) {
      process.away += cpu;
      queue.OnRemote(pid, "b",
                     std::chrono::floor<std::chrono::seconds>(process.away),
                     behavior.memory, now);
    } else {
      HomeSample& sample = process.sample;
      sample.transfers += sample.cpu < behavior.loading ? 40U : 0U;
      sample.faults = 10 * sample.transfers;
      sample.cpu += cpu;
      sample.memory = behavior.memory;
      sample.is_runnable = cpu > 0ms;
      queue.OnSample(pid, sample, now);
    }
    return process.done >= behavior.length;
  }

  // Returns whether all processes have ended.
  bool RunFor(Nanos limit) {
    for (const Nanos end = now + limit; now < end && !processes.empty();) {
      for (const PlacementOrder& order : queue.Next(now)) {
        if (order.kind == PlacementOrder::Kind::kSend) {
          sent_after.push_back(processes.at(order.pid).sample.cpu);
          queue.OnSent(order.pid, outcome, now);
        }
      }
      most_running = std::max(most_running, static_cast<int>(processes.size()) -
                                                Count(&QueuedTask::IsHeld));
      most_at_home = std::max(most_at_home, Count(&QueuedTask::IsBusyAtHome));
      most_away = std::max(most_away, Count(&QueuedTask::HasSlot));
      now += kStep;
      for (auto at = processes.begin(); at != processes.end();) {
        const bool has_ended =
            !queue.Find(at->first)->IsHeld() && Advance(at->first, at->second);
        if (has_ended) {
          queue.OnExit(at->first, at->second.sample.cpu, now);
        }
        at = has_ended ? processes.erase(at) : std::next(at);
      }
    }
    return processes.empty();
  }

  PlacementQueue queue;
  PlacementQueue::Outcome outcome = PlacementQueue::Outcome::kMoved;
  std::map<int, Process> processes;
  std::vector<Nanos> sent_after;  // CPU time at home
  Nanos now = 1h;
  int last_pid = 0;
  int most_running = 0;
  int most_at_home = 0;
  int most_away = 0;
};

TEST_CASE("programs that compute begin on free slots, and the rest wait") {
  SimulatedJob job(OfferOf(64));
  job.Start(256);
  job.RunFor(1s);
  CHECK(job.queue.demand().wanted == 256 - 64);
  CHECK(job.RunFor(8s));
  CHECK(job.most_away == 64);
  CHECK(job.most_at_home <= 2);
  CHECK(std::ranges::count(job.sent_after, 0ms) >= 250);
}

TEST_CASE(
    "a costly start-up happens at home, and the program leaves after it") {
  SimulatedJob job(OfferOf(8, true));
  job.Start(8, {.loading = 400ms, .memory = 50 * kMiB});
  CHECK(job.RunFor(10s));
  CHECK(job.most_at_home == 1);
  REQUIRE(job.sent_after.size() == 8);
  CHECK(std::ranges::min(job.sent_after) >= 400ms);
  CHECK(std::ranges::max(job.sent_after) <= 550ms);
}

TEST_CASE(
    "short programs stay at home and overtake those that wait for a slot") {
  SimulatedJob job(OfferOf(1));
  job.Start(8);
  job.RunFor(500ms);
  job.Start(10, {.facts = {"mv", "mv"}, .length = kStep});
  job.RunFor(500ms);
  CHECK(job.processes.size() == 8);
  CHECK(job.sent_after.size() == 1);
}

TEST_CASE("a login node without workers computes only briefly") {
  SimulatedJob job(OfferOf(0, true));
  job.Start(20);
  job.RunFor(3min);
  CHECK(job.queue.demand().wanted == 20);
  CHECK(job.Count(&QueuedTask::IsHeld) == 20);
  job.queue.SetOffer(OfferOf(20, true));
  CHECK(job.RunFor(3s));
  CHECK(std::ranges::count(job.sent_after, 0ms) >= 16);
}

TEST_CASE(
    "the bursts of an interactive program do not make it wait for a worker") {
  PlacementQueue queue;
  queue.SetOffer(OfferOf(0, true));
  queue.Begin(1, 0, {"vim", "vim"}, {}, State::kStarting, 0s);
  HomeSample sample;
  for (int step = 1; step < 2000; ++step) {
    sample.is_runnable = step % 100 < 20;
    sample.cpu += sample.is_runnable ? kStep : 0ms;
    queue.OnSample(1, sample, step * kStep);
    REQUIRE(queue.Next(step * kStep).empty());
  }
}

TEST_CASE("a job of short programs needs no placement until one computes") {
  SimulatedJob job(OfferOf(8));
  job.Start(250, {.length = kStep});
  REQUIRE(job.RunFor(10s));
  CHECK(job.queue.RunsOnlyShortPrograms());
  job.Start(1);
  job.RunFor(100ms);
  CHECK_FALSE(job.queue.RunsOnlyShortPrograms());
}

TEST_CASE("a start-up that proves costly from afar moves back to home") {
  SimulatedJob job(OfferOf(4, true));
  job.Start(4);
  job.RunFor(300ms);
  REQUIRE(job.queue.PlanOf("work") == Plan::kAway);
  job.queue.OnCalls(4, 30'000, job.now);
  REQUIRE(job.RunFor(5s));
  CHECK(job.queue.PlanOf("work") == Plan::kHomeFirst);
}

TEST_CASE("tasks do not go where their memory does not fit") {
  SlotOffer offer = OfferOf(64, true);
  offer.nodes[0].memory_free = 450 * kMiB;
  SimulatedJob job(offer);
  job.Start(16, {.memory = 100 * kMiB});
  CHECK(job.RunFor(10s));
  CHECK(job.most_away == 4);
}

TEST_CASE(
    "the stages of a pipeline start together, but not all writers of one "
    "pipe") {
  SimulatedJob job(OfferOf(2, true));
  const bool is_chain = GENERATE(true, false);
  job.Start(1, {.facts = {"work", "work", "0", ""}});
  for (int i = 0; i < 4; ++i) {
    job.Start(1, {.facts = {"work", "work", std::to_string(i + 1),
                            std::to_string(is_chain ? i : 0)}});
  }
  job.RunFor(1s);
  CHECK(job.Count(&QueuedTask::IsHeld) == (is_chain ? 0 : 3));
}

TEST_CASE("tasks that wait for each other all end, whatever the nodes answer") {
  for (unsigned seed = 0; seed < 60; ++seed) {
    INFO("seed " << seed);
    std::mt19937 random(seed);
    const auto below = [&random](unsigned limit) {
      return static_cast<unsigned>(random() % limit);
    };
    SimulatedJob job(OfferOf(1 + below(3), seed % 2 == 0));
    job.outcome = static_cast<PlacementQueue::Outcome>(seed % 3);
    const auto count = static_cast<int>(2 + below(10));
    job.Start(count, {.loading = below(2) * 300ms,
                      .barrier = count,
                      .spins = below(2) == 0});
    CHECK(job.RunFor(2min));
  }
}

}  // namespace
}  // namespace ssi::balancer
