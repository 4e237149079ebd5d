#include <catch2/catch.hpp>

#include "checkpoint/undo/log/displaced_files.h"
#include "checkpoint/undo/record/connection_kind.h"
#include "job/save/save_budget.h"

namespace ssi::undo {
namespace {

using namespace std::chrono_literals;

TEST_CASE("a connection is judged by its program and port") {
  using enum ConnectionKind;
  CHECK(ClassifyConnection("curl", {"curl"}, 443) == kEffect);
  CHECK(ClassifyConnection("curl", {"curl"}, 53) == kQuery);
  CHECK(ClassifyConnection("squeue", {"squeue"}, 6817) == kQuery);
  CHECK(ClassifyConnection("sbatch", {"sbatch", "a"}, 6817) == kSubmission);
  CHECK(ClassifyConnection("sbatch", {"sbatch", "-W", "a"}, 6817) ==
        kAwaitedSubmission);
  CHECK(ClassifyConnection("sbatch", {"sbatch", "--test-only", "a"}, 6817) ==
        kQuery);
  CHECK(ClassifyConnection("sbatch", {"sbatch", "a", "--test-only"}, 6817) ==
        kSubmission);
}

TEST_CASE("a line is the same at another time on another node") {
  const auto same = [](const char* one, const char* other) {
    return WithoutTimeAndPlace(one, "n1.lab") ==
           WithoutTimeAndPlace(other, "n22");
  };
  CHECK(
      same("Sat Jan  9 16:01:10 UTC 2027 a", "Mon Jan 11 03:00:59 UTC 2027 a"));
  CHECK(same("2027-01-09 16:01:10,123 a", "2027-02-01 09:10:11,007 a"));
  CHECK(same("a on n1", "a on n22"));
  CHECK_FALSE(same("16:01:10,1", "16:01:10,2"));
  CHECK_FALSE(same("run1", "run22"));
  CHECK_FALSE(same("16:01:10 sample 1", "16:01:10 sample 4"));
}

TEST_CASE("saves after effects take a tenth of the run time") {
  const auto need = GENERATE(SaveNeed::kReported, SaveNeed::kIrrevocable);
  SaveBudget budget(0s);
  CHECK(budget.Delay(need, 0s) == (need == SaveNeed::kReported ? 10s : 0s));
  Nanos now{};
  Nanos saving{};
  while (now < 10h) {
    now += budget.Delay(need, now) + 30s;
    saving += 30s;
    budget.OnSaved(30s, now);
  }
  CHECK(InSeconds(saving) / InSeconds(now) == Approx(0.1).margin(0.002));
}

}  // namespace
}  // namespace ssi::undo
