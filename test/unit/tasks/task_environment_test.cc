// The variables that a task sees, and the warning about its #SBATCH lines.
#include "tasks/job/task_environment.h"

#include <catch2/catch.hpp>

#include "base/strings.h"
#include "tasks/job/script_request.h"
#include "tasks/job/site_scratch.h"
#include "tasks/job/variables.h"

namespace ssi::tasks {
namespace {

Environment VariablesIn(const std::string& text) {
  return SplitAt(text, ' ');
}

const std::string kCaller =
    "PATH=/mine TMPDIR=/large PROXY=login SLURM_JOB_ID=5 SLURM_ARRAY_TASK_ID=3 "
    "PBS_ARRAY_INDEX=4";
const std::string kSlurmWorker =
    "PATH=/pool LD_LIBRARY_PATH=/pool TMPDIR=/local PROXY=compute SITE=x "
    "OMP_NUM_THREADS=32 SSI_CRIU=/c "
    "SLURM_JOB_ID=812 SSI_SLURM_JOB_ID=812 SLURM_JOB_NAME=ssi-1 "
    "SLURM_SUBMIT_DIR=/hidden SLURM_NODELIST=c7 SLURMD_NODENAME=c7 "
    "SLURM_STEP_ID=0 SLURM_JOB_END_TIME=9 SLURM_CPU_BIND=none "
    "SLURM_MEM_PER_NODE=0 SSI_SLURM_MEM_PER_NODE=3200 "
    "SSI_SLURM_JOB_CPUS_PER_NODE=32 "
    "SSI_SLURM_CPUS_PER_TASK=32 SSI_SLURM_SCRATCH=/s SLURM_JOB_PARTITION=short "
    "CUDA_VISIBLE_DEVICES=1";
const std::string kPbsWorker =
    "PBS_JOBID=812.server NCPUS=32 PBS_NODEFILE=/aux PBS_QUEUE=short "
    "PROXY=profile SITE=x";

TaskJob OwnTaskJob() {
  TaskJob job;
  job.view = TaskJob::View::kOwnJob;
  job.id = "2000000001";
  job.submit_directory = "/work";
  job.submit_host = "login";
  job.commands = "/commands";
  job.node_file = "/nodes";
  return job;
}

struct EnvironmentRow {
  std::string node;
  void (*change)(TaskJob&);
  std::string expected;  // an empty value: not set
};

const std::vector<EnvironmentRow> kEnvironmentRows = {
    {"SLURM_JOB_ID=8 CUDA_VISIBLE_DEVICES=a,b,c SLURM_GPUS_ON_NODE=3 "
     "SLURM_JOB_GPUS=4,5,6",
     [](TaskJob& job) {
       job.gpus = {0, 2};
       job.restarts = 1;
     },
     "CUDA_VISIBLE_DEVICES=a,c ROCR_VISIBLE_DEVICES= SLURM_GPUS_ON_NODE=2 "
     "SLURM_JOB_GPUS=4,6 SSI_RESTART_COUNT=1 SLURM_RESTART_COUNT=1"},
    {"SLURM_JOB_ID=8 CUDA_VISIBLE_DEVICES=2,3 ROCR_VISIBLE_DEVICES=2,3",
     [](TaskJob& job) {
       job.gpus = {1};
       job.has_amd_gpus = true;
     },
     "CUDA_VISIBLE_DEVICES=0 ROCR_VISIBLE_DEVICES=3 SSI_RESTART_COUNT="},
    {kSlurmWorker, [](TaskJob&) {},
     "SLURM_JOB_ID=2000000001 SLURM_JOBID=2000000001 SLURM_JOB_NAME=wrap "
     "SLURM_SUBMIT_DIR=/work SLURM_SUBMIT_HOST=login SLURM_NODELIST=localhost "
     "SLURM_NNODES=1 "
     "SLURM_CPUS_PER_TASK=1 SLURM_MEM_PER_NODE=100 OMP_NUM_THREADS=1 "
     "SLURM_STEP_ID= SLURM_JOB_END_TIME= SLURM_CPU_BIND= SLURM_ARRAY_TASK_ID=3 "
     "SLURM_JOB_PARTITION=short SLURM_SCRATCH=/s CUDA_VISIBLE_DEVICES=1 SITE=x "
     "PROXY=compute PATH=/commands:/mine LD_LIBRARY_PATH= SSI_CRIU= "
     "TMPDIR=/local HYDRA_LAUNCHER=fork"},
    {kSlurmWorker + " SSI_SLURM_GET_USER_ENV=1", [](TaskJob&) {},
     "PROXY=login SITE=x"},
    {kSlurmWorker,
     [](TaskJob& job) {
       job.request = {0, 4, 1 << 30};
     },
     "SLURM_CPUS_PER_TASK=4 SLURM_CPUS_ON_NODE=4 SLURM_JOB_CPUS_PER_NODE=4 "
     "SLURM_TASKS_PER_NODE=4 SLURM_NTASKS=1 OMP_NUM_THREADS=4 "
     "SLURM_MEM_PER_NODE=1024"},
    {kSlurmWorker,
     [](TaskJob& job) {
       job.request = {0, 4};
       job.script.words = {"mpirun"};
     },
     "OMP_NUM_THREADS=1 SSI_CPUS=4"},
    {kSlurmWorker, [](TaskJob& job) { job.request = {3}; },
     "SLURM_NTASKS=3 SLURM_CPUS_PER_TASK= SLURM_CPUS_ON_NODE=3 "
     "OMP_NUM_THREADS=1"},
    {kSlurmWorker,
     [](TaskJob& job) {
       job.request = {3, 2};
     },
     "SLURM_TASKS_PER_NODE=3 SLURM_CPUS_PER_TASK=2 SLURM_CPUS_ON_NODE=6 "
     "OMP_NUM_THREADS=2"},
    {kSlurmWorker,
     [](TaskJob& job) {
       job.request = {2};
       job.script.options =
           slurm::SkimScript("#SBATCH -J a -c1 --mem-per-cpu 1");
     },
     "SLURM_JOB_NAME=a SLURM_CPUS_PER_TASK=1 SLURM_MEM_PER_CPU=100 "
     "SLURM_MEM_PER_NODE="},
    {kSlurmWorker,
     [](TaskJob& job) {
       job.is_movable = true;
       job.scratch["SLURM_SCRATCH"] = "/own";
     },
     "TMPDIR= SLURMD_NODENAME=localhost SLURM_SCRATCH=/own"},
    {kSlurmWorker,
     [](TaskJob& job) { job.is_movable = job.shares_tmpdir = true; },
     "TMPDIR=/large"},
    {kSlurmWorker, [](TaskJob& job) { job.view = TaskJob::View::kNodeJob; },
     "SLURM_JOB_ID=812 SLURM_STEP_ID= SLURM_CPUS_PER_TASK=1 "
     "SLURM_ARRAY_TASK_ID=3 PATH=/mine SITE="},
    {kSlurmWorker,
     [](TaskJob& job) {
       job.view = TaskJob::View::kUnchanged;
       job.shares_tmpdir = true;
     },
     "SLURM_JOB_ID=812 SLURM_STEP_ID=0 SLURM_SUBMIT_DIR=/hidden "
     "SLURM_ARRAY_TASK_ID= TMPDIR=/local PATH=/mine SITE="},
    {"", [](TaskJob& job) { job.view = TaskJob::View::kNodeJob; },
     "SLURM_JOB_ID= SLURM_CPUS_PER_TASK= SLURM_ARRAY_TASK_ID=3"},
    {kSlurmWorker,
     [](TaskJob& job) {
       job.request = {0, 6};
       job.script.options = slurm::SkimScript("#SBATCH -n 3 -c 2");
       job.request = RequestAsScripted(job);
     },
     "SLURM_NTASKS=3 SLURM_CPUS_PER_TASK=2 OMP_NUM_THREADS=2"},
    {kSlurmWorker,
     [](TaskJob& job) {
       job.request = {0, 2};
       job.script.words = {"mdrun"};
     },
     "OMP_NUM_THREADS= MKL_NUM_THREADS=2"},
    {kPbsWorker,
     [](TaskJob& job) {
       job.request = {0, 2};
     },
     "PBS_JOBID=2000000001.server PBS_O_WORKDIR=/work PBS_O_HOST=login NCPUS=2 "
     "PBS_NP=2 PBS_NODEFILE=/nodes PBS_QUEUE=short PBS_ARRAY_INDEX=4 "
     "PROXY=login SITE=x SLURM_JOB_ID="},
};

TEST_CASE("a task's variables follow from its node and its request") {
  for (const EnvironmentRow& row : kEnvironmentRows) {
    TaskJob job = OwnTaskJob();
    row.change(job);
    const Environment seen =
        TaskEnvironment(VariablesIn(kCaller), VariablesIn(row.node), job);
    INFO(row.expected);
    for (const std::string& variable : VariablesIn(row.expected)) {
      const std::string name = NameOfVariable(variable);
      CHECK(name + "=" + ValueIn(seen, name) == variable);
    }
  }
}

TEST_CASE("a real command gets only the variables that are not ssi's") {
  Environment seen = TaskEnvironment(
      {"PATH=/mine"}, {"SLURM_JOB_ID=1", "SLURM_CONF=/c"}, OwnTaskJob());
  SetVariable(seen, "OMP_NUM_THREADS", "7");
  CHECK_THAT(WithoutJobVariables(seen),
             Catch::UnorderedEquals(
                 VariablesIn("PATH=/mine SLURM_CONF=/c OMP_NUM_THREADS=7")));
}

TEST_CASE("a scratch directory keeps its place only if scripts spell it out") {
  const SiteScratch scratch{{}, {"/lscratch/81"}};
  const WorkerJob worker{"81", 0, {}};
  CHECK(PrivateScratchPath(scratch, "/lscratch/81/tmp", worker, "2") ==
        "/lscratch/2/tmp");
  CHECK(PrivateScratchPath(scratch, "/d181/u.81.0", worker, "2") ==
        "/var/tmp/job/d181/u.2.0");
  CHECK(ExpandWords({"d=/l/$A", "${d}/${A:-0}/$B", "${A", "$"}, {"A=1"})
            .contains("/l/1/1/$B"));
}

TEST_CASE("a script that asks for more than its task gets is named") {
  const auto [header, advice] = GENERATE(table<std::string, std::string>(
      {{"#SBATCH -c 2 --mem=100 --gres=gpu:0", ""},
       {"#SBATCH -n2 # -c 8", ""},
       {"##SBATCH -c 8\n #SBATCH -c 8\necho\n#SBATCH -c 8", ""},
       {"#!/bin/sh\n\n#SBATCH -c 9\n#SBATCH --exclusive --cpus-per-task 4",
        "give ssirun --cpus 4"},
       {"#SBATCH --tasks-per-node=4 --mem-per-cpu=1gb",
        "give ssirun --ntasks 4 --cpus 1 --mem 4096M"},
       {"#SBATCH -N2", "a task has one node, not 2"},
       {"#SBATCH --gres=gpu:10", "its worker has no GPU"},
       {"#SBATCH -a 1-9", "before the script"}}));
  TaskJob job = OwnTaskJob();
  job.request = {0, 2};
  job.script.options = slurm::SkimScript(header);
  const std::string warning = UnmetOptions(job, 100, {});
  CAPTURE(header, warning);
  CHECK((advice.empty() ? warning.empty() : warning.ends_with(advice)));
}

}  // namespace
}  // namespace ssi::tasks
