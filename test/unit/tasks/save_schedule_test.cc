// The pure decisions about when tasks are saved, and in which order.
#include <catch2/catch.hpp>

#include "checkpoint/checkpoint_options.h"
#include "tasks/host/eviction.h"
#include "tasks/host/save_forecast.h"
#include "tasks/runs/save_history.h"

namespace ssi::tasks {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t kGiga = 1'000'000'000;

TEST_CASE("the interval grows until saving takes 2 % of the time") {
  CheckpointOptions options;
  const auto interval = [&options](Nanos allocation, Nanos duration) {
    options.longest_interval = LongestInterval(allocation);
    return IntervalAfter(SettingsOf(options, std::nullopt), duration);
  };
  CHECK(interval(48h, 1s) == 10min);
  CHECK(interval(48h, 30s) == 25min);
  CHECK(interval(48h, 10min) == 1h);
  CHECK(interval(0s, 10min) == 1h);
  CHECK(interval(2h, 10min) == 30min);
  CHECK(interval(20min, 10min) == 10min);
  options.every = GENERATE(0min, 5min);
  CHECK(interval(48h, 10min) == *options.every);
}

TEST_CASE("lines count as short after three in a row, and until a long one") {
  LineLengths lines;
  for (const Nanos time : {9ms, 9ms, 600ms, 9ms, 9ms, 400ms}) {
    CHECK(!lines.AreShort());
    lines.Add(time);
  }
  CHECK(lines.AreShort());
  lines.Add(LineLengths::kLongestUnsaved);
  CHECK(!lines.AreShort());
}

TEST_CASE("the time for a save follows the measured rates") {
  SaveRates rates;
  CHECK(InSeconds(rates.TimeFor(kGiga, kGiga)) == Approx(10));
  rates.Learn({.pages = {kGiga, kGiga, 0, 2s}, .duration = 2500ms});
  CHECK(InSeconds(rates.TimeFor(4 * kGiga, kGiga)) == Approx(4));
  rates.Learn({.pages = {4096, 4096, 0, 1s}, .duration = 3s});
  CHECK(InSeconds(rates.TimeFor(4 * kGiga, kGiga)) == Approx(4));
}

TEST_CASE("the new bytes of a save follow from the last one") {
  ChangeForecast changes;
  CHECK(changes.NewBytes(1s, 1000) == 1000);
  changes.OnSaved(10s, {1000, 1000});
  CHECK(changes.NewBytes(11s, 1000) == 1000);
  changes.OnSaved(30s, {1000, 100});
  CHECK(changes.NewBytes(31s, 1000) == 100);
  CHECK(changes.NewBytes(31s, 1500) == 600);
  CHECK(changes.NewBytes(90s, 1000) == 300);
  CHECK(changes.NewBytes(1h, 1000) == 1000);
  changes.OnSaved(
      50s, {.read_bytes = 1000, .new_bytes = 100, .expiring_bytes = 400});
  CHECK(changes.NewBytes(51s, 1000) == 500);
}

TEST_CASE("the most work for each second of saving is saved first") {
  std::vector<std::uint64_t> order;
  for (const SaveCandidate& task : SaveOrder(
           {{1, 100, 10s}, {2, 50, 1s}, {3, 1, 1s}, {4, 9000, 40s}}, 30s)) {
    order.push_back(task.task);
  }
  CHECK(order == std::vector<std::uint64_t>{2, 1, 3, 4});
}

TEST_CASE("on short notice only as many saves begin as can finish") {
  CHECK(MayBeginSave({}, 1h, 30s));
  CHECK(MayBeginSave({{1, 4s}}, 4s, 30s));
  CHECK_FALSE(MayBeginSave({{1, 4s}, {2, 4s}}, 4s, 30s));
  CHECK(MayBeginSave({{1, 4s}, {2, 4s}}, 4s, 5min));
  std::map<std::uint64_t, Nanos> running;
  while (MayBeginSave(running, 0s, Nanos::max())) {
    running[running.size()] = 0s;
  }
  CHECK(running.size() == 8);
}

}  // namespace
}  // namespace ssi::tasks
