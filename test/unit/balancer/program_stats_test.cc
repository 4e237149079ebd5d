#include "balancer/program_stats.h"

#include <algorithm>
#include <random>
#include <vector>

#include <catch2/catch.hpp>

namespace ssi::balancer {
namespace {

using namespace std::chrono_literals;

TEST_CASE("expected CPU time is the median of the runs that got this far") {
  ProgramStats book;
  for (Nanos used : {10ms, 10ms, 10ms, 10ms, 900ms, 700ms, 800ms}) {
    book.Add("cc1plus", {.used = used});
  }
  auto young = book.Expect("cc1plus", 5ms);
  CHECK(young.left == 5ms);
  CHECK(young.runs == 7);
  // Those that end at once say nothing of one that has not.
  auto older = book.Expect("cc1plus", 100ms);
  CHECK(older.left == 700ms);
  CHECK(older.runs == 3);
}

TEST_CASE("with fewer than three runs the estimate is the time used so far") {
  ProgramStats book;
  book.Add("cc1plus", {.used = 1s});
  book.Add("cc1plus", {.used = 1s});
  for (const char* program : {"cc1plus", "as"}) {
    auto expected = book.Expect(program, 300ms);
    CHECK(expected.left == 300ms);
    CHECK(expected.runs == 0);
  }
  book.Add("cc1plus", {.used = 200ms});
  CHECK(book.Expect("cc1plus", 300ms).runs == 0);
  CHECK(book.Expect("cc1plus", 100ms).runs == 3);
}

TEST_CASE("the rate of forwarded calls covers the remote runs") {
  ProgramStats book;
  book.Add("as", {.used = 5s});
  CHECK(book.HomeCalls("as") == 0);
  book.Add("as", {.used = 2s, .away = 1s, .calls = 300});
  book.Add("as", {.used = 1s, .away = 1s, .calls = 100});
  CHECK(book.HomeCalls("as") == Approx(200));
}

TEST_CASE("a program that cannot leave is tried less and less often") {
  ProgramStats book;
  auto runs_until_next = [&book] {
    int runs = 0;
    for (; !book.MayLeave("db"); ++runs) {
      book.Add("db", {.used = 1s});
    }
    return runs;
  };
  CHECK(runs_until_next() == 0);
  std::vector<int> pauses;
  for (int i = 0; i < 8; ++i) {
    book.AddAttempt("db", false);
    pauses.push_back(runs_until_next());
  }
  CHECK(pauses == std::vector{2, 4, 8, 16, 32, 64, 64, 64});
  book.AddAttempt("db", false);
  book.AddAttempt("db", true);
  CHECK(book.MayLeave("db"));
}

TEST_CASE("the book keeps the most recent programs") {
  ProgramStats book;
  for (std::size_t i = 0; i < 2 * ProgramStats::kPrograms; ++i) {
    for (std::size_t run = 0; run < ProgramStats::kMinRuns; ++run) {
      book.Add(std::to_string(i), {.used = 1s});
    }
  }
  CHECK(book.Expect("0", 0s).runs == 0);
  CHECK(book.Expect(std::to_string(2 * ProgramStats::kPrograms - 1), 0s).runs ==
        ProgramStats::kMinRuns);
}

TEST_CASE("the estimate is a median for any set of runs") {
  for (unsigned seed = 0; seed < 200; ++seed) {
    INFO("seed " << seed);
    std::mt19937 random(seed);
    auto below = [&random](int most) {
      return std::uniform_int_distribution(0, most - 1)(random);
    };
    ProgramStats book;
    std::vector<Nanos> runs;
    for (int count = below(100); count > 0; --count) {
      runs.emplace_back(std::chrono::milliseconds(below(50)));
      book.Add("x", {.used = runs.back()});
    }
    if (runs.size() > ProgramStats::kRuns) {
      runs.erase(runs.begin(), runs.end() - ProgramStats::kRuns);
    }
    Nanos used = std::chrono::milliseconds(below(50));
    std::erase_if(runs, [used](Nanos run) { return run < used; });
    auto expected = book.Expect("x", used);
    if (runs.size() < ProgramStats::kMinRuns) {
      CHECK(expected.runs == 0);
      CHECK(expected.left == used);
      continue;
    }
    CHECK(expected.runs == runs.size());
    Nanos all = used + expected.left;
    CHECK(2 * std::ranges::count_if(runs,
                                    [all](Nanos run) { return run <= all; }) >=
          std::ssize(runs));
    CHECK(2 * std::ranges::count_if(runs,
                                    [all](Nanos run) { return run >= all; }) >=
          std::ssize(runs));
  }
}

}  // namespace
}  // namespace ssi::balancer
