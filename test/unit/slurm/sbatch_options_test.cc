// One table of spellings for every way in which ssi reads sbatch's options.
#include "slurm/sbatch_options.h"

#include <catch2/catch.hpp>

#include "base/strings.h"

namespace ssi::slurm {
namespace {

std::string Spelled(const Options& options) {
  std::string text;
  for (const auto& [name, given] : options.by_name) {
    text += (text.empty() ? "" : " ") + options.Word(name);
  }
  return text;
}

TEST_CASE("scripts and command lines are read alike") {
  const auto [given, meant] = GENERATE(table<std::string, std::string>({
      {"-c4 -t 1:30", "--cpus-per-task=4 --time=1:30"},
      {"--cpus-per-t 4 --arr=1-3", "--array=1-3 --cpus-per-task=4"},
      {"--tasks-per-node 2", "--ntasks-per-node=2"},
      {"-vHJname", "--hold --job-name=name --verbose"},
      {"--comment -n8", "--comment=-n8"},
      {"--exclusive -n 2 -n 3", "--exclusive --ntasks=3"},
      {"--requeue --no-requeue", "--no-requeue"},
  }));
  CAPTURE(given);
  const std::string script =
      "#!/bin/sh\n#SBATCH " + given + " # -N 9\nrun\n#SBATCH -N 8";
  CHECK(Spelled(ReadCommandLine(SplitAt(given, ' ')).value()) == meant);
  CHECK(Spelled(SkimCommandLine(SplitAt(given, ' '))) == meant);
  CHECK(Spelled(ReadScript(script).value()) == meant);
  CHECK(Spelled(SkimScript(script)) == meant);
}

TEST_CASE("skimming skips what reading refuses") {
  const std::string bad = GENERATE("--site value", "--ti=1", "-Z", "-J 'open");
  const std::string script = "#!/bin/sh\n#SBATCH " + bad + "\n#SBATCH -n 2\n";
  CHECK_THAT(ReadScript(script).error().message, Catch::StartsWith("line 2: "));
  CHECK(Spelled(SkimScript(script)) == "--ntasks=2");
}

TEST_CASE("a file name pattern pads only numbers") {
  CHECK(ExpandPattern("%4a-%4x-%4s-%%-%q",
                      {{'a', "7"}, {'x', "7"}, {'s', "batch"}, {'%', "%"}}) ==
        "0007-7-batch-%-%q");
  CHECK(ExpandPattern("\\%a", {{'a', "7"}}) == "%a");
}

}  // namespace
}  // namespace ssi::slurm
