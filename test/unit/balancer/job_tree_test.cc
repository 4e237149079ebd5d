#include "balancer/job_tree.h"

#include <algorithm>
#include <map>
#include <random>
#include <set>
#include <vector>

#include <catch2/catch.hpp>

namespace ssi::balancer {
namespace {

using namespace std::chrono_literals;

// xargs (1), whose children compute since they began, on a CPU of their own.
class XargsJob {
 public:
  void Begin(std::int32_t pid, Nanos now, std::int32_t parent = 1) {
    all_.push_back({.pid = pid, .parent = parent});
    Execute(pid, "cc");
    began_[pid] = now;
  }
  void Execute(std::int32_t pid, const std::string& program) {
    auto& one = *std::ranges::find(all_, pid, &ProcessSample::pid);
    one.program = program;
    one.exec = ++execs_;
  }
  void End(std::int32_t pid) {
    std::erase_if(all_, [pid](const auto& one) { return one.pid == pid; });
  }
  void Look(Nanos now) {
    for (auto& one : all_) {
      one.age = now - began_[one.pid];
      one.used = one.busy = one.pid == 1 ? 0s : one.age;
    }
    tree.Look(all_, now);
  }
  // Three of them, of 100 ms each.
  void Learn(Nanos from) {
    for (int i = 0; i < 3; ++i, from += 100ms) {
      Begin(100 + i, from);
      Look(from + 50ms);
      End(100 + i);
      Look(from + 100ms);
    }
  }

  JobTree tree;

 private:
  std::vector<ProcessSample> all_{
      {.pid = 1, .parent = 0, .exec = 1, .program = "xargs"}};
  std::map<std::int32_t, Nanos> began_;
  std::uint64_t execs_ = 1;
};

using Pids = std::vector<std::int32_t>;

TEST_CASE("a child may start on another node while its parent stays") {
  XargsJob job;
  job.Look(1s);
  CHECK(job.tree.PlacementCandidates().empty());  // nobody has started it
  job.Begin(2, 1s);
  job.Begin(3, 1s);
  job.Look(1050ms);
  CHECK(job.tree.PlacementCandidates() == Pids{2, 3});
  job.Begin(4, 1060ms, 3);
  job.Look(1100ms);
  CHECK(job.tree.PlacementCandidates() == Pids{2, 4});
}

TEST_CASE("a program known to start others stays at home from the start") {
  XargsJob job;
  Nanos now = 1s;
  auto begin_shell = [&](std::int32_t pid) {
    job.Begin(pid, now);
    job.Execute(pid, "sh");
    job.Look(now += 50ms);
    return job.tree.PlacementCandidates() == Pids{pid};
  };
  CHECK(begin_shell(2));
  job.Begin(3, now, 2);
  job.Look(now += 50ms);
  job.End(2);
  job.End(3);
  job.Look(now += 50ms);
  CHECK_FALSE(begin_shell(4));
}

TEST_CASE("between fork and exec a process is no program yet") {
  XargsJob job;
  job.Begin(2, 1s);
  job.Execute(2, "");
  job.Look(1050ms);
  CHECK(job.tree.has_pending_exec());
  CHECK(job.tree.PlacementCandidates().empty());
  job.Execute(2, "cc");
  job.Look(1100ms);
  CHECK_FALSE(job.tree.has_pending_exec());
  CHECK(job.tree.PlacementCandidates() == Pids{2});
  // What it used before is not the new program's.
  CHECK(job.tree.Find(2)->Used() == 50ms);
}

TEST_CASE("a process that only waits for a CPU counts as work") {
  JobTree tree;
  ProcessSample waits{
      .pid = 2, .parent = 1, .exec = 2, .program = "cc", .age = 1s};
  tree.Look({waits}, 2s);
  CHECK(tree.Work().at("") == 0);
  waits.runs = true;
  tree.Look({waits}, 3s);
  CHECK(tree.Work().at("") == 1);
}

TEST_CASE("finished runs predict the CPU time of later ones") {
  XargsJob job;
  job.Learn(2s);
  auto expected = job.tree.programs().Expect("cc", 10ms);
  CHECK(expected.runs == 3);
  // Seen at 50 ms, gone at 100: in between, half of the time each way.
  CHECK(InSeconds(expected.left) == Approx(0.065));
}

TEST_CASE("a process seen only once, just after its start, was short") {
  XargsJob job;
  for (std::int32_t pid = 2; pid < 5; ++pid) {
    const Nanos now = pid * 1s;
    job.Begin(pid, now);
    job.Look(now + 1ms);
    job.End(pid);
    job.Look(now + 51ms);
  }
  CHECK(job.tree.programs().Expect("cc", 0ms).left == 2ms);
}

TEST_CASE("a remote run is recorded once, at its exit") {
  XargsJob job;
  job.Begin(2, 1s);
  job.Look(1050ms);
  job.tree.Place(2, "n2", 1);
  CHECK(job.tree.PlacementCandidates().empty());
  CHECK(job.tree.Work().at("n2") == 1);
  job.Look(1100ms);
  SECTION("it is told first") {
    job.tree.OnEnded(2, {.used = 3s, .away = 2s, .calls = 20});
    CHECK_FALSE(job.tree.Work().contains("n2"));
    job.Look(1150ms);
    job.End(2);
    job.Look(1200ms);
  }
  SECTION("it is seen first") {
    job.End(2);
    job.Look(1150ms);
    CHECK_FALSE(job.tree.Work().contains("n2"));
    job.tree.OnEnded(2, {.used = 3s, .away = 2s, .calls = 20});
    job.Look(1200ms);
  }
  CHECK(job.tree.Find(2) == nullptr);
  CHECK(job.tree.programs().HomeCalls("cc") == Approx(10));
  job.Learn(2s);
  CHECK(job.tree.programs().Expect("cc", 0s).runs == 4);
}

TEST_CASE("a process that went home without a report is forgotten") {
  XargsJob job;
  job.Begin(2, 1s);
  job.Look(1050ms);
  job.tree.Place(2, "n2", 1);
  job.tree.Place(2, "", 1);
  job.End(2);
  job.Look(2s);
  CHECK(job.tree.Find(2) != nullptr);
  job.Look(8s);
  CHECK(job.tree.Find(2) == nullptr);
}

TEST_CASE("CPU use during a gap in sampling counts as unknown") {
  XargsJob job;
  for (std::int32_t pid = 2; pid < 6; ++pid) {
    job.Begin(pid, 1s);
  }
  job.Look(1050ms);
  for (std::int32_t pid = 2; pid < 6; ++pid) {
    job.End(pid);
  }
  job.Look(10s);
  CHECK(job.tree.programs().Expect("cc", 0s).runs == 0);
}

// Programs of 10 to 500 ms, some away, at looks that come when they like.
TEST_CASE("recorded runs match their CPU time for any sampling times") {
  for (unsigned seed = 0; seed < 100; ++seed) {
    INFO("seed " << seed);
    std::mt19937 random(seed);
    auto below = [&random](int most) {
      return std::uniform_int_distribution(0, most - 1)(random);
    };
    XargsJob job;
    std::map<std::int32_t, Nanos> ends;
    const Nanos length = std::chrono::milliseconds(10 + below(490));
    Nanos longest = 0s;
    Nanos now = 1s;
    for (std::int32_t pid = 2; pid < 60; ++pid) {
      job.Begin(pid, now);
      ends[pid] = now + length;
      Nanos pause = std::chrono::milliseconds(1 + below(200));
      longest = std::max(longest, pause);
      now += pause;
      std::erase_if(ends, [&](const auto& entry) {
        bool ended = entry.second <= now;
        if (ended) {
          job.End(entry.first);
        }
        return ended;
      });
      job.Look(now);
      auto beginners = job.tree.PlacementCandidates();
      for (std::int32_t beginner : beginners) {
        CHECK(ends.contains(beginner));
        CHECK(job.tree.Find(beginner)->where.empty());
      }
      if (!beginners.empty() && below(3) == 0) {
        job.tree.Place(beginners.front(), "n2", 1);
        job.tree.OnEnded(beginners.front(), {.used = length, .away = length});
      }
    }
    auto expected = job.tree.programs().Expect("cc", 0s);
    if (expected.runs > 0) {
      CHECK(std::abs(InSeconds(expected.left - length)) <= InSeconds(longest));
    }
  }
}

}  // namespace
}  // namespace ssi::balancer
