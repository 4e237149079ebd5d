#include "tasks/submitted/ledger.h"

#include <catch2/catch.hpp>

#include "tasks/accounting/packed_batch.h"
#include "tasks/submitted/slurm_listing.h"

namespace ssi::queue {
namespace {

TEST_CASE("the last span with an element names its Slurm job") {
  Ledger ledger = NewLedger(Span::SUBMITTED, 12, 0);
  AddSpans(ledger, {1, 2, 3, 5}, Span::SUBMITTED, 0);
  AddSpans(ledger, {2}, Span::CANCELLED, 0);
  ledger.mutable_spans(1)->set_slurm_id(20);
  ledger.mutable_spans(2)->set_slurm_id(21);
  const std::vector expected = {0, 1, 3, 1, 0, 2, 0};
  CHECK(GenerationsOf(ledger, expected.size()) == expected);
  for (std::uint32_t position = 0; position < expected.size(); ++position) {
    CHECK(GenerationOf(ledger, position) == expected[position]);
  }
  CHECK(SlurmNameOf(ledger, 0, {12, 40}, 4).Text() == "12_40");
  CHECK(SlurmNameOf(ledger, 1, {12, 30}, 3).Text() == "20_2");
  CHECK(SlurmNameOf(ledger, 2, {12, 50}, 5).Text() == "21");
}

TEST_CASE("squeue lists the elements that have not begun on one line") {
  using enum SlurmListing::State;
  const SlurmListing listing(
      "1700000000.0\n12_[3-9:2,20%2]|PENDING|JobArrayTaskLimit|\n12_1|RUNNING|"
      "None|\n"
      "12_0|COMPLETED|None|\n13|TIMEOUT|TimeLimit|\n14_[1-2]|CANCELLED|None|\n",
      1);
  const auto state_of = [&listing](const char* name) {
    const auto* entry = listing.Find(JobName::Parse(name).value_or(JobName()));
    return entry == nullptr ? std::nullopt : std::optional(entry->state);
  };
  CHECK(state_of("12_5") == kPending);
  CHECK(state_of("12_1") == kActive);
  CHECK(state_of("13") == kFailed);
  CHECK(state_of("14_2") == kCancelled);
  CHECK(state_of("12_4") == std::nullopt);
  CHECK(listing.CountUnfinished(12) == 6);
  CHECK(listing.CountUnfinished(14) == 0);
}

TEST_CASE("a dependency that has changed may be met again") {
  const SlurmListing listing(
      "5|PENDING|DependencyNeverSatisfied|afterok:3(failed)|\n"
      "6|PENDING|DependencyNeverSatisfied|afterok:4(unfulfilled)|\n",
      1);
  CHECK(listing.Find({5})->reason == "DependencyNeverSatisfied");
  CHECK(listing.Find({6})->reason == "Dependency");
}

TEST_CASE("a packed batch keeps the order of its tasks") {
  accounting::PackedBatch batch;
  for (std::uint32_t key = 1; key <= 2500; ++key) {
    accounting::Task task;
    task.set_key(key);
    batch.Add(task);
  }
  batch.KeepIf(
      [](const accounting::Task& task) { return task.key() % 1000 == 2; });
  std::vector<std::uint32_t> keys;
  batch.ForEach(
      [&keys](const accounting::Task& task) { keys.push_back(task.key()); });
  CHECK(keys == std::vector{2U, 1002U, 2002U});
  CHECK(batch.First().key() == 2);
}

}  // namespace
}  // namespace ssi::queue
