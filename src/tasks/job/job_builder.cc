#include "tasks/job/job_builder.h"

#include <unistd.h>

#include "base/files.h"
#include "base/gpus.h"
#include "base/path_names.h"
#include "base/paths.h"
#include "proto/task_numbers.h"
#include "tasks/job/command_directory.h"
#include "tasks/job/private_paths.h"
#include "tasks/job/script_request.h"
#include "tasks/job/variables.h"
#include "tasks/relay/private_directories.h"

namespace ssi::tasks {

JobBuilder::JobBuilder(const BatchSetup& setup, bool is_movable)
    : caller_(setup.environment().begin(), setup.environment().end()),
      runtime_(DirectoryOf(ControlSocketPath())) {
  const JobSettings& settings = setup.job();
  common_.request = {
      settings.ranks(),
      settings.ranks() == 0 ? setup.cpus() : settings.cpus_per_rank(),
      setup.memory(), setup.gpus()};
  common_.has_amd_gpus = setup.gpus() > 0 && HasAmdGpus();
  if (setup.has_requeue()) {
    common_.restarts = 0;
  }
  common_.is_movable = is_movable;
  const std::string slurm_id = ValueIn(node_, "SLURM_JOB_ID");
  const std::string id =
      slurm_id.empty() ? ValueIn(node_, "PBS_JOBID") : slurm_id;
  const auto started_at =
      ParseNumber<std::int64_t>(ValueIn(node_, proto::kWorkerStartVariable));
  if (!settings.is_wanted()) {
    common_.view = TaskJob::View::kUnchanged;
  } else if (started_at && !id.empty()) {
    common_.view = TaskJob::View::kOwnJob;
    common_.submit_directory = setup.working_directory();
    common_.submit_host = settings.submit_host();
    common_.commands =
        (is_movable ? kNodeRuntime : runtime_) + kCommandDirectory;
    common_.timeout = Nanos(setup.timeout()) / std::chrono::seconds(1);
    if (slurm_id.empty()) {
      common_.node_file = fmt::format("{}/nodes-{}", setup.run_directory(),
                                      common_.request.slots());
    }
    worker_ = {id.substr(0, id.find('.')), *started_at, SiteVariables(node_)};
    scratch_ = FindSiteScratch(worker_, ValueIn(node_, "USER"));
  }
}

Status JobBuilder::Install() {
  SSI_TRY(InstallCommands(runtime_, node_));
  if (!common_.node_file.empty() &&
      ::access(common_.node_file.c_str(), F_OK) != 0) {
    std::string nodes;
    for (unsigned i = 0; i < common_.request.slots(); ++i) {
      nodes += "localhost\n";
    }
    SSI_TRY(WriteFileAtomically(common_.node_file, nodes, 0600));
  }
  replaced_files_.emplace();
  if (gives_own_jobs() && common_.is_movable && common_.node_file.empty()) {
    replaced_files_ = SrunReplacements(
        runtime_, ValueIn(caller_, "PATH") + ":" + ValueIn(node_, "PATH"));
  }
  return {};
}

Result<std::vector<std::string>> JobBuilder::Build(
    const StartTask& start, const std::vector<unsigned>& gpus,
    TaskRelay::Spec& spec) {
  // A task that was saved on a worker may resume on any node.
  if (gives_own_jobs() || (start.job_id() != 0 && common_.is_movable)) {
    SSI_TRY(replaced_files_ ? Status() : Install());
    spec.replaced_files = *replaced_files_;
    spec.real_directories.push_back(ProgramDirectory());
  }
  TaskJob job = common_;
  job.gpus = gpus;
  if (job.restarts) {
    job.restarts = start.earlier_runs();
  }
  shares_tmpdir_ = job.shares_tmpdir =
      shares_tmpdir_.value_or(start.shares_tmpdir());
  if (job.shares_tmpdir) {
    spec.real_directories.push_back(ValueIn(caller_, "TMPDIR"));
  }
  job.script = ReadJobScript(start.script(), caller_);
  std::vector<std::string> warnings;
  if (gives_own_jobs()) {
    job.id = std::to_string(start.job_id());
    job.request = job.node_file.empty() ? RequestAsScripted(job) : job.request;
    job.steps = StepsFile(start);
    job.start = SystemClock().Monotonic() / std::chrono::seconds(1);
    if (job.is_movable) {
      MakeScratchPrivate(WithSpelledOut(scratch_, worker_, caller_, job.script),
                         worker_, job, spec);
    } else {
      SSI_ASSIGN(warnings.emplace_back(), ShareScratch(job));
    }
  }
  spec.environment = TaskEnvironment(caller_, node_, job);
  SetVariable(spec.environment, "SSI_CONTROL", ControlSocketPath());
  if (gives_own_jobs() && job.restarts) {
    SetVariable(spec.environment, kRequeueVariable, std::to_string(::getpid()));
  }
  if (gives_own_jobs() && job.is_movable) {
    spec.own_paths = OwnPathsOf(job, start.earlier_runs() > 0, spec);
  }
  SSI_TRY(job.is_movable ? ServeContainers(job.script, spec) : Status());
  if (job.is_movable && !spec.takes_checkpoint_zero) {
    spec.takes_checkpoint_zero =
        id_needs_.NeedsRealIds(job.script, spec.environment);
  }
  warnings.push_back(
      UnmetOptions(job, MemoryOf(job.request, node_), spec.environment));
  std::erase(warnings, "");
  return warnings;
}

void JobBuilder::CleanUp(const StartTask& start) const {
  if (gives_own_jobs() && !common_.is_movable) {
    ::unlink(StepsFile(start).c_str());
  }
}

std::string JobBuilder::StepsFile(const StartTask& start) const {
  return fmt::format("{}/.ssi-steps-{}",
                     common_.is_movable ? "/var/tmp" : runtime_,
                     start.job_id());
}

// Without a mount namespace, a path with the job's id exists only for the
// worker's.
Result<std::string> JobBuilder::ShareScratch(TaskJob& job) const {
  job.scratch = scratch_.by_variable;
  const std::set<std::string> by_id =
      WithSpelledOut({scratch_.by_variable, {}}, worker_, caller_, job.script)
          .by_job_id;
  if (!by_id.empty()) {
    return Fail(ErrorCode::kInvalid,
                "it would share {} and the job's id with all tasks on its "
                "worker; --checkpoint gives each its own, and --worker-job "
                "shares them",
                *by_id.begin());
  }
  std::vector<std::string> shared;
  for (const auto& [name, path] : scratch_.by_variable) {
    if (name != "TMPDIR" || !job.shares_tmpdir) {
      shared.push_back(name);
    }
  }
  for (const std::string& name : shared) {
    if (job.script.Mentions("$" + name) || job.script.Mentions("${" + name)) {
      return fmt::format(
          "${} is the same for all tasks on a worker, so they must use "
          "different file names; a task with --checkpoint has its own",
          name);
    }
  }
  return "";
}

}  // namespace ssi::tasks
