#include "tasks/submitted/runner/task_spec.h"

#include <unistd.h>

#include <ranges>

#include "base/files.h"
#include "base/path_names.h"
#include "base/paths.h"
#include "base/shell_quote.h"
#include "base/this_machine.h"
#include "checkpoint/files/local_files.h"
#include "checkpoint/files/task_files.h"
#include "tasks/job/command_directory.h"
#include "tasks/job/private_paths.h"
#include "tasks/job/variables.h"
#include "tasks/relay/private_directories.h"
#include "tasks/submitted/runner/job_log.h"

namespace ssi::queue {

namespace {

// Any other is the site's or the node's, and the task gets one that is saved.
bool IsTmpdirShared(const Environment& real, const Job& job) {
  const std::string path = ValueIn(real, "TMPDIR");
  return path == ValueIn({job.environment().begin(), job.environment().end()},
                         "TMPDIR") &&
         !IsInOrBelow(path, "/tmp") && !IsInOrBelow(path, "/var/tmp") &&
         ::access(path.c_str(), W_OK) == 0 &&
         !checkpoint::IsOnOtherLocalDisk(path);
}

// Those that the caller did not have are the site's.
tasks::WorkerJob AllocationOf(Environment real, const Job& job) {
  const std::string id = ValueIn(real, "SLURM_JOB_ID");
  std::erase_if(real, [&job](const std::string& variable) {
    return !variable.starts_with("SLURM") &&
           std::ranges::contains(job.environment(), variable);
  });
  return {id, SystemClock().Real().count(), tasks::SiteVariables(real)};
}

// A submitted job has Slurm's own id, so the user, Slurm or an earlier run may
// have made a directory with it.
void KeepOnlyOfSite(const TaskRelay::Spec& spec, tasks::SiteScratch& scratch) {
  std::erase_if(scratch.by_job_id, [&](const std::string& path) {
    const auto is_inside = [&path](const std::string& own) {
      return checkpoint::LeadsInto(own, path);
    };
    const std::string parent = DirectoryOf(path);
    const bool is_like_scratch =
        parent == "/tmp" || parent == "/dev/shm" ||
        ::access(parent.c_str(), W_OK) != 0 ||
        std::ranges::contains(scratch.by_variable | std::views::values, path);
    return !is_like_scratch ||
           std::ranges::any_of(spec.real_directories, is_inside) ||
           std::ranges::any_of(spec.logs, is_inside);
  });
}

tasks::TaskJob DescribeTaskJob(OwnElement& own, Nanos total) {
  const Environment& real = own.environment();
  tasks::TaskJob job;
  job.is_movable = true;
  job.shares_tmpdir = IsTmpdirShared(real, own.job());
  job.id = std::to_string(own.element().job_id());
  job.restarts = own.state().own_requeues();
  job.request.ranks =
      ParseNumber<unsigned>(ValueIn(real, "SLURM_NTASKS")).value_or(1);
  job.commands = std::string(kNodeRuntime) + tasks::kCommandDirectory;
  job.steps = "/var/tmp/.ssi-steps-" + job.id;
  job.start = SystemClock().Monotonic() / std::chrono::seconds(1);
  job.timeout = total / std::chrono::seconds(1);
  return job;
}

// As for OverrideVariables().
Words VariablesOfSavedJob(const OwnElement& own) {
  const Environment& real = own.environment();
  const std::string& original = own.job().script_path();
  Words changes = own.OwnVariables();
  changes.insert(changes.end(),
                 {"SSI_CONTROL=" + ControlSocketPath(),
                  fmt::format("{}={}", tasks::kRecordVariable, own.directory()),
                  fmt::format("{}={}", tasks::kOriginalVariable,
                              original.empty() ? "(null)" : original)});
  if (own.job().slurm().came_by_sbatch()) {
    changes.push_back(fmt::format("{}=1", tasks::kSbatchVariable));
  }
  // Toil would lock files below /run, which no checkpoint can take along.
  if (ValueIn(real, "SLURM_JOB_NAME").starts_with("toil_job_") &&
      ValueIn(real, "TOIL_COORDINATION_DIR").empty()) {
    changes.emplace_back("TOIL_COORDINATION_DIR=/tmp");
  }
  return changes;
}

// The start is that of the job's first run, which only its processes know.
std::string JobFileFor(const Environment& script) {
  constexpr std::array kFacts = {
      "SLURM_JOB",           "SLURM_ARRAY_",  "SLURM_SUBMIT_",
      "SLURM_CPUS_ON_NODE=", "SLURM_NNODES=", "SLURM_NODELIST=",
      "SLURMD_NODENAME=",    "SSI_JOB_",      "SSI_TASK="};
  Environment facts =
      script | std::views::filter([&kFacts](const std::string& variable) {
        return std::ranges::any_of(kFacts, [&variable](const char* start) {
          return variable.starts_with(start);
        });
      }) |
      std::ranges::to<Environment>();
  OverrideVariables(facts, {tasks::kStartVariable, tasks::kDefaultsVariable,
                            fmt::format("{}={}", tasks::kCpusPerRankVariable,
                                        ValueIn(script, "SLURM_CPUS_PER_TASK")),
                            fmt::format("{}={}", tasks::kMemoryVariable,
                                        tasks::MemoryIn(script))});
  std::string text;
  for (const std::string& variable : facts) {
    text += variable + '\0';
  }
  return text;
}

TaskRelay::Spec SpecOfScript(OwnElement& own, const std::string& script) {
  const Job& job = own.job();
  TaskRelay::Spec spec;
  spec.command = {script};
  spec.command.append_range(job.arguments());
  spec.logs.assign_range(own.state().logs());
  spec.input = own.element().Input(ShortHostName());
  spec.empties_logs = MustEmptyLogs(own);
  if (job.has_every()) {
    spec.checkpoints.every = std::chrono::seconds(job.every());
  }
  spec.checkpoints.reconnects = job.reconnects();
  spec.checkpoints.io_uring = job.denies_io_uring() ? checkpoint::DENY_TO_ALL
                                                    : checkpoint::DENY_TO_LIBUV;
  spec.programs = own.record().Programs();
  spec.real_directories = tasks::RealDirectoriesFor(own.environment());
  spec.real_directories.insert(
      spec.real_directories.end(),
      {job.directory(), DirectoryOf(script), own.state().run_directory(),
       ProgramDirectory()});
  spec.uses_node_directories = true;
  spec.user = ValueIn(own.environment(), "USER");
  spec.takes_checkpoint_zero = true;
  spec.is_shielded = true;
  return spec;
}

// A script that submits its successor must go on, so sbatch succeeds. Slurm's
// commands refuse the id 0.
Status PrepareRehearsal(const std::string& runtime, const Job& job,
                        TaskRelay::Spec& spec) {
  const std::string stand_in = runtime + "/sbatch";
  SSI_TRY(WriteFileAtomically(stand_in, R"(#!/bin/sh
echo "sbatch: nothing is submitted in a rehearsal" >&2
case " $* " in *" --pars"*) echo 0 ;; *) echo "Submitted batch job 0" ;; esac
)",
                              0700));
  spec.replaced_files.merge(tasks::ReplacementsOf(
      "sbatch", stand_in,
      ValueIn(spec.environment, "PATH") + ":" + job.slurm().path()));
  SetVariable(spec.environment, tasks::kRehearsalVariable, "1");
  spec.checkpoints.every = Nanos(0);
  spec.checkpoints.keep = UINT16_MAX;  // with checkpoint zero
  return {};
}

}  // namespace

Result<TaskRelay::Spec> PrepareTask(OwnElement& own, const std::string& script,
                                    Nanos total) {
  const Environment& real = own.environment();
  const std::string runtime = DirectoryOf(ControlSocketPath());
  TaskRelay::Spec spec = SpecOfScript(own, script);
  SSI_TRY(tasks::InstallCommands(runtime, real));
  spec.replaced_files = tasks::SrunReplacements(runtime, ValueIn(real, "PATH"));

  tasks::TaskJob job = DescribeTaskJob(own, total);
  if (job.shares_tmpdir) {
    spec.real_directories.push_back(ValueIn(real, "TMPDIR"));
  }
  SSI_ASSIGN(const std::string text, ReadFile(script, SIZE_MAX));
  std::string arguments;
  for (const std::string& argument : own.job().arguments()) {
    arguments += ShellQuote(argument) + " ";
  }
  job.script = tasks::ReadSubmittedScript(script, text, arguments, real);

  const tasks::WorkerJob allocation = AllocationOf(real, own.job());
  tasks::SiteScratch scratch = WithSpelledOut(
      FindSiteScratch(allocation, spec.user), allocation, real, job.script);
  KeepOnlyOfSite(spec, scratch);
  MakeScratchPrivate(scratch, allocation, job, spec);

  spec.environment = SubmittedEnvironment(real, job);
  OverrideVariables(spec.environment, VariablesOfSavedJob(own));
  spec.own_paths = OwnPathsOf(job, own.state().runs() > 0, spec);
  spec.named_paths = tasks::ExpandWords(job.script.words, spec.environment);
  SSI_TRY(ServeContainers(job.script, spec));
  SSI_TRY(own.job().rehearsal() > 0 ? PrepareRehearsal(runtime, own.job(), spec)
                                    : Status());
  SSI_TRY(WriteFileAtomically(
      fmt::format("{}{}/{}", runtime, tasks::kCommandDirectory,
                  tasks::kJobFile),
      JobFileFor(spec.environment), 0600));
  return spec;
}

}  // namespace ssi::queue
