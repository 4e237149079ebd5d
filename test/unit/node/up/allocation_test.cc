// Tests the parsing of batch systems' allocations, with real samples.
#include "node/up/allocation.h"

#include <map>

#include <catch2/catch.hpp>

#include "node/up/srun_step.h"
#include "node/up/worker_options.h"

namespace ssi::up {
namespace {

using Catch::Contains;
using Variables = std::map<std::string, std::string>;

BatchEnvironment With(Variables variables, const std::string& file = "") {
  BatchEnvironment around;
  around.variable = [variables =
                         std::move(variables)](const std::string& name) {
    auto found = variables.find(name);
    return found == variables.end() ? "" : found->second;
  };
  around.file = [file](const std::string& path) -> Result<std::string> {
    if (path != "/var/spool/hosts") {
      return Fail(ErrorCode::kSystem, "open {}: No such file", path);
    }
    return file;
  };
  around.host = "node7.cluster.org";
  return around;
}

constexpr std::uint64_t kMegabyte = std::uint64_t{1} << 20;

TEST_CASE("outside of a job there is no allocation") {
  auto found = FindAllocation(With({{"JOB_ID", "7"}, {"SLURM_CONF", "/x"}}));
  REQUIRE(found);
  CHECK_FALSE(*found);
}

TEST_CASE("a worker has a valid name that ends with its job") {
  CHECK(WorkerName(With({}), "17[3].pbs.cluster.org") == "node7-17_3");
  CHECK(WorkerName(With({{"SLURMD_NODENAME", std::string(90, 'n')}}), "123") ==
        std::string(60, 'n') + "-123");
}

TEST_CASE("a worker has its job's CPUs, and no nominal memory limit") {
  Variables job = {{"SSI_SLURM_JOB_ID", "7"},
                   {"SSI_SLURM_JOB_NODELIST", "c"},
                   {"SSI_SLURM_JOB_CPUS_PER_NODE", "64"},
                   {"SSI_SLURM_MEM_PER_CPU", "1"},
                   {"SLURM_CPUS_ON_NODE", "1"}};
  CHECK(WorkerShare(With(job)) == AllocatedNode{"", 64, 0});
  job["SSI_SLURM_MEM_PER_CPU"] = "100";
  CHECK(WorkerShare(With(job)).memory == 6400 * kMegabyte);
  CHECK(WorkerShare(With({{"NCPUS", "3"}})).cpus == 3);
  CHECK(WorkerCpus({0, 1}, 3, 0) == std::vector<unsigned>{0, 1, 1023});
}

TEST_CASE("a daemon beside salloc is not in the allocation") {
  const SystemClock clock;
  Variables job = {{"SLURM_JOB_ID", "7"}, {"SLURM_JOB_END_TIME", "4000000000"}};
  AllocationOptions allocation;
  ReadBatchJob(With(job), clock, {}, allocation);
  CHECK_FALSE(allocation.exists());
  job["SLURMD_NODENAME"] = "c";
  ReadBatchJob(With(job), clock, {}, allocation);
  CHECK(allocation.job == "7");
  CHECK(InSeconds(allocation.end.value() - clock.Boot() + clock.Real()) ==
        Approx(4e9).epsilon(1e-9));
}

TEST_CASE("Slurm: nodes in ranges, CPUs with repetitions") {
  auto found =
      FindAllocation(With({{"SLURM_JOB_ID", "4711"},
                           {"SLURM_JOB_NODELIST", "n[01-03,07],gpu1"},
                           {"SLURM_JOB_CPUS_PER_NODE", "72(x2),36,8(x2)"},
                           {"SLURM_MEM_PER_CPU", "2000"},
                           {"SLURMD_NODENAME", "n01"}}));
  REQUIRE(found);
  REQUIRE(*found);
  const Allocation& job = **found;
  CHECK(job.system == Allocation::System::kSlurm);
  CHECK(job.job == "4711");
  CHECK(job.here == "n01");
  CHECK(job.nodes ==
        std::vector<AllocatedNode>{{"n01", 72, 144000 * kMegabyte},
                                   {"n02", 72, 144000 * kMegabyte},
                                   {"n03", 36, 72000 * kMegabyte},
                                   {"n07", 8, 16000 * kMegabyte},
                                   {"gpu1", 8, 16000 * kMegabyte}});
  CHECK(job.Names() == "n01,n02,n03,n07,gpu1");
}

TEST_CASE("Slurm: memory for each node, and a shell of salloc") {
  auto found = FindAllocation(With({{"SLURM_JOB_ID", "1"},
                                    {"SLURM_JOB_NODELIST", "n7"},
                                    {"SLURM_JOB_CPUS_PER_NODE", "4"},
                                    {"SLURM_MEM_PER_NODE", "16384"}}));
  REQUIRE(found);
  REQUIRE(*found);
  CHECK((*found)->here.empty());
  CHECK((*found)->nodes ==
        std::vector<AllocatedNode>{{"n7", 4, 16384 * kMegabyte}});
}

Variables TwoComponents() {
  return {{"SLURM_JOB_ID", "11"},
          {"SLURMD_NODENAME", "n1"},
          {"SLURM_JOB_NODELIST", "n1"},
          {"SLURM_JOB_CPUS_PER_NODE", "2"},
          {"SLURM_MEM_PER_NODE", "100"},
          {"SLURM_JOB_NODELIST_HET_GROUP_0", "n1"},
          {"SLURM_JOB_CPUS_PER_NODE_HET_GROUP_0", "2"},
          {"SLURM_MEM_PER_NODE_HET_GROUP_0", "100"},
          {"SLURM_JOB_NODELIST_HET_GROUP_1", "n[1-3]"},
          {"SLURM_JOB_CPUS_PER_NODE_HET_GROUP_1", "4(x3)"},
          {"SLURM_MEM_PER_CPU_HET_GROUP_1", "10"}};
}

TEST_CASE("Slurm: the machines of all components, each once") {
  auto found = FindAllocation(With(TwoComponents()));
  REQUIRE(found);
  REQUIRE(*found);
  CHECK((*found)->has_components);
  CHECK((*found)->nodes ==
        std::vector<AllocatedNode>{{"n1", 2, 100 * kMegabyte, 0},
                                   {"n2", 4, 40 * kMegabyte, 1},
                                   {"n3", 4, 40 * kMegabyte, 1}});
}

TEST_CASE("Slurm: a step knows its job, whatever srun says of the step") {
  Variables of_step = {{"SLURM_JOB_ID", "12"},
                       {"SLURMD_NODENAME", "n3"},
                       {"SLURM_JOB_NODELIST", "n3"},
                       {"SLURM_MEM_PER_NODE", "0"}};
  for (const auto& entry : ExportJobVariables(With(TwoComponents()))) {
    const auto equals = entry.find('=');
    of_step[entry.substr(0, equals)] = entry.substr(equals + 1);
  }
  auto found = FindAllocation(ImportJobVariables(With(of_step)));
  REQUIRE(found);
  REQUIRE(*found);
  CHECK((*found)->here == "n3");
  CHECK((*found)->nodes == (*FindAllocation(With(TwoComponents())))->nodes);
}

TEST_CASE("Slurm: the job's step settings do not affect ssi's step") {
  for (const char* name :
       {"SLURM_CPUS_PER_TASK", "SRUN_CPUS_PER_TASK", "SLURM_TRES_PER_TASK",
        "SLURM_GPUS_PER_TASK", "SLURM_NTASKS_PER_TRES", "SLURM_MEM_PER_GPU",
        "SLURM_NTASKS_HET_GROUP_1", "SLURM_JOB_NUM_NODES", "SLURM_LABELIO",
        "SLURM_OOM_KILL_STEP", "SLURM_OF_A_LATER_RELEASE"}) {
    INFO(name);
    CHECK_FALSE(IsForStep(name));
  }
  for (const char* name :
       {"PATH", "SLURM_JOB_ID", "SLURM_JOB_ID_HET_GROUP_1", "SLURM_CONF",
        "SLURM_CONF_SERVER", "SLURM_JOB_NODELIST", "SLURM_WORKING_CLUSTER"}) {
    INFO(name);
    CHECK(IsForStep(name));
  }
}

TEST_CASE("an invalid allocation is an error that names the value") {
  auto said = [](const std::string& nodes, const std::string& cpus) {
    auto found = FindAllocation(With(
        {{"SLURM_JOB_NODELIST", nodes}, {"SLURM_JOB_CPUS_PER_NODE", cpus}}));
    return found ? "" : found.error().message;
  };
  CHECK(said("n[1-2]", "4,8").empty());
  CHECK_THAT(said("n[1-2]", "4"), Contains("1 nodes, but there are 2"));
  CHECK_THAT(said("n[1-2", "4"), Contains("bracket"));
  for (const char* wrong : {"", "x", "4(x", "4(x)", "4(x0)", "4(x2", "4,",
                            "4(x4000000000)", "-1"}) {
    INFO(wrong);
    CHECK_FALSE(ParsePerNode(wrong));
  }
}

TEST_CASE("PBS: a name for each process") {
  Variables variables = {{"PBS_JOBID", "12.server"},
                         {"PBS_NODEFILE", "/var/spool/hosts"}};
  const std::string file =
      "node7.cluster.org\nnode7.cluster.org\nnode8.cluster.org\n";
  auto found = FindAllocation(With(variables, file));
  REQUIRE(found);
  REQUIRE(*found);
  CHECK((*found)->job == "12.server");
  CHECK((*found)->here == "node7.cluster.org");
  CHECK((*found)->nodes ==
        std::vector<AllocatedNode>{{"node7.cluster.org", 2, 0},
                                   {"node8.cluster.org", 1, 0}});
  // select=2:ncpus=8 without mpiprocs.
  variables["NCPUS"] = "8";
  found = FindAllocation(With(variables, file));
  REQUIRE(found);
  CHECK((*found)->nodes[1].cpus == 8);
  CHECK_FALSE(FindAllocation(With(variables, "")));
  variables["PBS_NODEFILE"] = "/gone";
  CHECK_FALSE(FindAllocation(With(variables, file)));
}

TEST_CASE("SGE: a line for each machine") {
  auto found = FindAllocation(
      With({{"JOB_ID", "9"}, {"PE_HOSTFILE", "/var/spool/hosts"}},
           "node7 4 all.q@node7 UNDEFINED\nnode9 16 all.q@node9 <NULL>\n"));
  REQUIRE(found);
  REQUIRE(*found);
  CHECK((*found)->here == "node7");
  CHECK((*found)->nodes ==
        std::vector<AllocatedNode>{{"node7", 4, 0}, {"node9", 16, 0}});
}

TEST_CASE("a machine has a short name and a long one") {
  CHECK(SameMachine("n1", "n1.cluster.org"));
  CHECK(SameMachine("n1.a", "n1"));
  CHECK_FALSE(SameMachine("n1", "n10"));
  CHECK_FALSE(SameMachine("10.0.0.1", "10.0.0.2"));
  CHECK_FALSE(SameMachine("", "n1"));
}

TEST_CASE("jobs that share a machine have CPUs of their own") {
  const std::vector<unsigned> allowed = {0, 1, 2, 3, 8, 9};
  using Cpus = std::vector<unsigned>;
  CHECK(CpusOfJob(allowed, 0, 1).empty());
  CHECK(CpusOfJob(allowed, 6, 1).empty());
  CHECK(CpusOfJob(allowed, 2, 0) == Cpus{0, 1});
  CHECK(CpusOfJob(allowed, 2, 1) == Cpus{2, 3});
  CHECK(CpusOfJob(allowed, 4, 1) == Cpus{0, 1, 8, 9});
}

TEST_CASE("ssid is limited to the job's share of a machine") {
  Allocation job;
  job.job = "1";
  job.nodes = {{"n1", 2, 3 * kMegabyte}, {"n2", 4, 0}};
  using Options = std::vector<std::string>;
  CHECK(SsidOptions(job, {0, 1, 2, 3}).empty());  // a shell of salloc
  job.here = "n1";
  CHECK(SsidOptions(job, {0, 1, 2, 3}) ==
        Options{"--name", "n1", "--owner", "share", "--ends-with", "n1,n2",
                "--cpus", "2,3", "--memory-size", "3145728"});
  job.here = "n2";
  CHECK(SsidOptions(job, {0, 1, 2, 3}) ==
        Options{"--name", "n2", "--owner", "share", "--ends-with", "n1,n2"});
}

}  // namespace
}  // namespace ssi::up
