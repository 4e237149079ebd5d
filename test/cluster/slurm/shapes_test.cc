// Tests `ssictl up` in real Slurm jobs that request GPUs, several CPUs or
// several components, and in jobs that lose a node.
#include <signal.h>

#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "cluster/slurm/slurm.h"
#include "support/cluster.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;

// A line that prints where its shell computes, which is to be on `node`.
std::string WhereOn(const std::string& node) {
  return "ssirun --on " + node + " sh -c 'ssictl where; exit'";
}

std::string VariableOf(pid_t pid, const std::string& name) {
  std::ifstream file("/proc/" + std::to_string(pid) + "/environ");
  for (std::string entry; std::getline(file, entry, '\0');) {
    if (entry.starts_with(name + "=")) {
      return entry.substr(name.size() + 1);
    }
  }
  return "";
}

// A job whose cluster is up, and that waits.
class UpJob {
 public:
  // `options`: the lines for sbatch, without "#SBATCH".
  UpJob(const Slurm& slurm, const std::vector<std::string>& options)
      : slurm_(slurm) {
    const std::string script = slurm.directory() + "/script";
    std::ofstream file(script);
    file << "#!/bin/sh\n";
    for (const auto& line : options) {
      file << "#SBATCH " << line << "\n";
    }
    file << "ssictl up; echo \"status $?\"; exec sleep infinity\n";
    file.close();
    id_ = slurm.Submit({script});
    const std::string out = slurm.directory() + "/slurm-" + id_ + ".out";
    (void)Eventually(
        [&] { return ReadAllOf(out).find("status") != std::string::npos; },
        60s);
    REQUIRE_THAT(ReadAllOf(out), Contains("status 0"));
  }
  ~UpJob() {
    (void)slurm_.Run({"scancel", id_});
    CHECK(Eventually(
        [&] {
          return slurm_.Run({"squeue", "-h"}).out.empty();
        },
        60s));
  }
  UpJob(const UpJob&) = delete;
  UpJob& operator=(const UpJob&) = delete;
  UpJob(UpJob&&) = delete;
  UpJob& operator=(UpJob&&) = delete;

  [[nodiscard]] const std::string& id() const { return id_; }
  // What a line prints in its script.
  [[nodiscard]] std::string Says(const std::string& line) const {
    auto run = slurm_.RunIn(id_, "n1", {"sh", "-c", line});
    return run.out + run.err;
  }
  // Name, state and CPUs of each.
  [[nodiscard]] std::string Nodes() const {
    return Says("ssictl nodes | awk 'NR > 1 {print $1, $2, $4}'");
  }

 private:
  const Slurm& slurm_;
  std::string id_;
};

void SkipTestWithoutGpus() {
  if (!std::filesystem::exists("/dev/tty2")) {
    SkipTest("there is no /dev/tty2 to play a GPU");
  }
  if (Cluster::AllCpus().size() < 2) {
    SkipTest("nodes of two CPUs need a machine of two");
  }
}

// `cpus`: that the job has on each node.
void CheckShape(const Slurm& slurm, const std::string& options,
                const std::string& cpus) {
  INFO(options);
  const UpJob job(slurm, {options});
  CHECK(job.Nodes() == "n1 up " + cpus + "\nn2 up " + cpus + "\n");
  // What Slurm has given to the step.
  const pid_t ssid = Slurm::SsidOf(job.id(), "n2");
  CHECK(VariableOf(ssid, "SLURM_CPUS_ON_NODE") == cpus);
  CHECK(VariableOf(ssid, "SLURM_STEP_GPUS").empty());
  CHECK(job.Says(WhereOn("n2")) == "n2\n");
}

TEST_CASE("jobs with GPUs, and with several CPUs a task, have their nodes",
          "[sample]") {
  SkipTestWithoutGpus();
  const Slurm slurm({}, Slurm::Nodes::kWithGpus);
  CheckShape(slurm, "-N2 -c2", "2");
  CheckShape(slurm, "-N2 -n4 --gpus-per-task=1", "2");
  CheckShape(slurm, "-N2 --gpus=2 --ntasks-per-gpu=2", "2");
}

TEST_CASE("other ways to ask for GPUs give nodes, too") {
  SkipTestWithoutGpus();
  const Slurm slurm({}, Slurm::Nodes::kWithGpus);
  CheckShape(slurm, "-N2 --gres=gpu:2", "1");
  CheckShape(slurm, "-N2 --gpus=4", "1");
  CheckShape(slurm, "-N2 --gpus-per-node=1 --cpus-per-gpu=2", "2");
}

TEST_CASE("the components of a job are one cluster", "[sample]") {
  SkipTestWithoutGpus();
  const Slurm slurm({}, Slurm::Nodes::kWithGpus);
  const UpJob job(slurm, {"-w n1 -c1 --mem=100", "hetjob",
                          "-w n2 -c2 --mem=200 --gres=gpu:1"});
  CHECK(job.Nodes() == "n1 up 1\nn2 up 2\n");
  CHECK(job.Says("ssictl nodes | awk 'NR > 1 {print $6}'") == "100.0\n200.0\n");
  CHECK(job.Says(WhereOn("n2")) == "n2\n");
}

TEST_CASE("a node that Slurm loses does not end the others", "[sample]") {
  const Slurm slurm;
  Spawn typed =
      slurm.Typed({"salloc", "--nodes=2", "--no-kill", "sh", "-c",
                   "ssictl up && echo $SLURM_JOB_ID >job && read -r x <go && "
                   "" + WhereOn("n1") +
                       "; ssictl leave >/dev/null"});
  typed.environment["SSI_RUNTIME_DIR"] = slurm.directory() + "/login";
  typed.environment["SLURM_OOM_KILL_STEP"] = "1";
  typed.out = slurm.directory() + "/out";
  typed.err = slurm.directory() + "/err";
  (void)slurm.Run({"mkfifo", "go"});
  Child login(typed);
  std::string job;
  (void)Eventually(
      [&] {
        return (job = ReadAllOf(slurm.directory() + "/job")).ends_with('\n');
      },
      40s);
  INFO(ReadAllOf(typed.out) << ReadAllOf(typed.err));
  REQUIRE(job.ends_with('\n'));
  job.pop_back();
  // Both are of one step.
  const pid_t stays = Slurm::SsidOf(job, "n1");
  REQUIRE(stays > 0);
  // Releases that end a step for one process without memory read this.
  CHECK(VariableOf(stays, "SLURM_OOM_KILL_STEP") == "0");

  (void)slurm.Run(
      {"scontrol", "update", "NodeName=n2", "State=DOWN", "Reason=lost"});
  CHECK_THAT(slurm.Run({"scontrol", "show", "job", job}).out,
             Contains(" NodeList=n1\n"));
  // A step that is ended is told so before the next one begins.
  CHECK(
      slurm.Run({"srun", "--jobid=" + job, "--overlap", "-N1", "echo", "next"})
          .out == "next\n");
  (void)slurm.Run({"sh", "-c", "echo >go"});
  CHECK(Describe(login.Wait(40s)) == "exit 0");
  CHECK_THAT(ReadAllOf(typed.out), Contains("\nn1\n"));
  // A node that is killed does not clear its directory away.
  CHECK(Eventually([&] { return Slurm::SsidOf(job, "n2") < 0; }, 20s));
  std::filesystem::remove_all("/tmp/ssi-0-slurm-" + job + "-n2");
}

}  // namespace
}  // namespace ssi::test
