// `ssictl up` in jobs of a real Slurm.
#include "cluster/slurm/slurm.h"

#include <signal.h>

#include <filesystem>
#include <fstream>
#include <functional>

#include <catch2/catch.hpp>

#include "support/cluster.h"
#include "support/criu.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
namespace fs = std::filesystem;

// Computes until there is the file `more`, with a number that it alone knows.
void WriteSimulation(const std::string& directory) {
  const std::string path = directory + "/simulate";
  std::ofstream file(path);
  file << R"(#!/usr/bin/mawk -f
BEGIN {
  srand()
  number = int(rand() * 1000000000)
  print "begins with", number
  fflush()
  while ((getline line < ")"
       << directory << R"(/more") < 0)
    for (i = 0; i < 1000000; ++i)
      sum += i
  print "ends with", number
}
)";
  file.close();
  fs::permissions(path, fs::perms::owner_all);
}

std::string FirstLineOf(const std::string& path) {
  std::string text = ReadAllOf(path);
  return text.substr(0, text.find('\n') + 1);
}

// As the program must have written it in the end.
std::string WholeAfter(const std::string& first_line) {
  auto number = first_line.substr(first_line.rfind(' '));
  return first_line + "ends with" + number;
}

bool Computes(pid_t daemon) {
  auto bodies =
      daemon > 0 ? Cluster::BodiesBelow(daemon) : std::vector<pid_t>();
  if (bodies.size() != 1) {
    return false;
  }
  auto before = UserTicks(bodies[0]);
  return Eventually([&] { return UserTicks(bodies[0]) > before + 5; }, 5s);
}

// The example that is installed, with `options` of sbatch. `warn`: so that it
// is warned within `limit`.
void CheckThatProgramOutlivesJob(
    std::vector<std::string> options, std::chrono::seconds limit,
    const std::function<void(Slurm&, const std::string& job)>& warn) {
  Slurm slurm({{"SSI_CRIU", CriuOrSkip()}});
  WriteSimulation(slurm.directory());
  options.push_back(std::string(SSI_SOURCE_DIR) + "/share/examples/ssi.sbatch");
  const std::string job = slurm.Submit(options);
  const std::string result = slurm.directory() + "/run-" + job + "/result";
  const std::string log = slurm.directory() + "/slurm-" + job + ".out";
  bool begun = Eventually([&] { return !FirstLineOf(result).empty(); }, 40s);
  INFO("the job says: " << ReadAllOf(log));
  REQUIRE(begun);
  const std::string first = FirstLineOf(result);

  // The other node of the job computes it.
  auto moved = slurm.RunIn(
      job, "n1",
      {"sh", "-c",
       "ssictl migrate $(ssictl ps | awk 'NR == 2 {print $1}') n2"});
  INFO(moved.out << moved.err);
  // The balancer may have been faster.
  REQUIRE((Describe(moved.status) == "exit 0" ||
           moved.err.find("it is on n2 already") != std::string::npos));
  CHECK(Computes(Slurm::SsidOf(job, "n2")));

  warn(slurm, job);
  bool again = Eventually(
      [&] {
        return slurm.Run({"scontrol", "show", "job", job})
                       .out.find("Restarts=1") != std::string::npos &&
               slurm.StateOf(job) == "RUNNING";
      },
      limit);
  INFO("then it says: " << ReadAllOf(log));
  REQUIRE(again);
  std::ofstream(slurm.directory() + "/more") << "\n";
  CHECK(Eventually([&] { return slurm.StateOf(job) == "COMPLETED"; }, 60s));
  CHECK(ReadAllOf(result) == WholeAfter(first));
  CHECK_FALSE(fs::exists(slurm.directory() + "/saved-" + job));
  for (const char* node : {"n1", "n2"}) {
    std::string left = "/tmp/ssi-0-slurm-" + job + "-" + node;
    CHECK(Eventually([&] { return !fs::exists(left); }, 10s));
  }
}

TEST_CASE("with the installed example a program outlives its Slurm job",
          "[sample]") {
  // As #SBATCH --signal=B:USR1@... does it.
  CheckThatProgramOutlivesJob({}, 60s, [](Slurm& slurm, const auto& job) {
    slurm.Run({"scancel", "--batch", "--signal=USR1", job});
  });
}

TEST_CASE("a program outlives the time limit of its Slurm job") {
  CheckThatProgramOutlivesJob({"--time=1", "--signal=B:USR1@10"}, 180s,
                              [](Slurm& /*slurm*/, const auto& /*job*/) {});
}

TEST_CASE("the nodes of a job help a cluster outside, until they are warned",
          "[sample]") {
  Slurm slurm;
  WriteSimulation(slurm.directory());
  Spawn typed = slurm.Typed({"salloc", "--nodes=2", "sh", "-c",
                             "ssictl up && ssirun --on n2 ./simulate >result; "
                             "ssictl leave"});
  typed.environment["SSI_RUNTIME_DIR"] = slurm.directory() + "/login";
  typed.out = slurm.directory() + "/out";
  typed.err = slurm.directory() + "/err";
  Child login(typed);
  const std::string result = slurm.directory() + "/result";
  bool begun = Eventually([&] { return !FirstLineOf(result).empty(); }, 40s);
  INFO(ReadAllOf(typed.out) << ReadAllOf(typed.err));
  REQUIRE(begun);
  const std::string job = slurm.Run({"squeue", "-h", "-o", "%i"}).out;
  const pid_t away = Slurm::SsidOf(job.substr(0, job.find('\n')), "n2");
  CHECK(Computes(away));

  // As #SBATCH --signal=USR1@... does it.
  slurm.Run({"scancel", "--signal=USR1", job.substr(0, job.find('\n'))});
  CHECK(Eventually([&] { return Cluster::BodiesBelow(away).empty(); }, 20s));
  std::ofstream(slurm.directory() + "/more") << "\n";
  CHECK(Describe(login.Wait(40s)) == "exit 0");
  CHECK(ReadAllOf(result) == WholeAfter(FirstLineOf(result)));
}

}  // namespace
}  // namespace ssi::test
