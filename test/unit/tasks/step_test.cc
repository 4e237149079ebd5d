// What srun's options mean within a task of four CPUs.
#include "tasks/commands/step.h"

#include <catch2/catch.hpp>

#include "base/strings.h"
#include "base/wording.h"

namespace ssi::tasks {
namespace {

Result<Step> ParseStep(unsigned ranks, const std::string& arguments) {
  const unsigned tasks = std::max(ranks, 1U);
  const OwnJob job{{"SLURM_JOB_ID=20", "SLURM_JOB_CPUS_PER_NODE=4",
                    fmt::format("SSI_JOB_RANKS={}", ranks),
                    fmt::format("SLURM_NTASKS={}", tasks),
                    fmt::format("SLURM_CPUS_PER_TASK={}", 4 / tasks)}};
  return Step::Parse(job, SplitAt(arguments, ' '));
}

TEST_CASE("a step is sized by its options and its task") {
  const auto [ranks, arguments, expected] =
      GENERATE(table<unsigned, std::string, std::string>(
          {{0, "prog -n 3", "1 x 4"},
           {0, "-N1 --cpu-bind cores --ntasks=2 prog", "2 x 2"},
           {0, "--exclusive -n1 prog", "1 x 1"},
           {2, "prog", "2 x 2"},
           {2, "--exact -n 1 prog", "1 x 2"},
           {2, "-c3 prog", "More processors"},
           {2, "-On8 prog", "8 x 1"},
           {2, "-N 2 prog", "one node"},
           {2, "-n prog", "Invalid numeric value"},
           {2, "-n", "-n needs a value"},
           {2, "--container-image=x prog",
            "--container-image=x is not available"}}));
  const auto step = ParseStep(ranks, arguments);
  CAPTURE(arguments);
  CHECK_THAT(step ? fmt::format("{} x {}", step->ranks, step->cpus_per_rank)
                  : step.error().message,
             Catch::Contains(expected));
}

TEST_CASE("advice on a step's size is for the command that the user typed") {
  SetTypedCommand(TypedCommand::kSsibatch);
  const auto submitted = ParseStep(2, "-n4 -c3 prog");
  SetTypedCommand(TypedCommand::kSsirun);
  CHECK_THAT(submitted.error().message,
             Catch::EndsWith("submit it with --ntasks 4 --cpus-per-task 3"));
  CHECK_THAT(ParseStep(2, "-n4 -c3 prog").error().message,
             Catch::EndsWith("give ssirun --ntasks 4 --cpus 3"));
}

TEST_CASE("each rank has its own files and command") {
  const Step step =
      ParseStep(4, "-o %J-%3t%%%z% -i 1 --multi-prog file last").value();
  CHECK(step.FileOf(2, 2) == "20.0-002%%z%");
  CHECK(step.FileOf(1, 0) == "");
  CHECK(step.FileOf(2, 0) == "/dev/null");
  const std::string programs = "# ranks\n0,2-3 work %t '%o x'\n";
  CHECK(step.CommandOf(3, programs).value() ==
        Words{"work", "3", "2 x", "last"});
  CHECK_FALSE(step.CommandOf(1, programs));
}

}  // namespace
}  // namespace ssi::tasks
