#include "tasks/commands/srun.h"

#include <fcntl.h>
#include <unistd.h>

#include <filesystem>

#include "base/files.h"
#include "base/wording.h"
#include "tasks/batch/script.h"
#include "tasks/commands/mpi_launcher.h"
#include "tasks/commands/ranks.h"
#include "tasks/commands/step_cpus.h"

namespace ssi::tasks {

namespace {

// mpirun starts srun again for each rank, with this before the same arguments.
constexpr const char* kRankOption = "--ssi-rank";
// mpirun needs these, whatever --export says.
constexpr std::array kLauncherVariables = {"PATH", "LD_LIBRARY_PATH", "HOME"};

constexpr const char* kSrunHelp =
    "Usage: srun [OPTIONS] COMMAND [ARGUMENTS]\n"
    "In a task of ssi, srun runs COMMAND within the task. See job-scripts.md "
    "in the\n"
    "manual of ssi.\n";

// Slurm also finds a program in the working directory.
void ResolveProgram(Words& command, const Environment& environment) {
  if (FindProgram(command[0], SearchPathOf(environment)).empty() &&
      !FindProgram("./" + command[0], SearchPathOf(environment)).empty()) {
    command[0].insert(0, "./");
  }
}

Result<Rank> RankOf(const Step& step, unsigned number, const Environment& base,
                    MpiFamily launcher) {
  Rank rank{number, {}, step.EnvironmentOf(number, base)};
  SSI_ASSIGN(const std::string programs,
             step.options.Has("multi-prog")
                 ? ReadFile(step.options.operands.front())
                 : "");
  SSI_ASSIGN(rank.command, step.CommandOf(number, programs));
  ResolveProgram(rank.command, step.job.environment);
  for (int fd = 0; std::string& file : rank.files) {
    file = step.FileOf(number, fd++);
  }
  if (step.options.Has("label")) {
    rank.label =
        fmt::format("{:>{}}: ", number, std::to_string(step.ranks - 1).size());
  }
  if (step.ranks > 1 && step.options.Value("mpi") != "none") {
    ForbidOtherMpi(launcher, rank.environment);
  }
  return rank;
}

Result<int> RunMpiRank(Step step) {
  const OwnJob& job = step.job;
  const bool is_open_mpi = !job.Get("OMPI_COMM_WORLD_RANK").empty();
  const auto number = ParseNumber<unsigned>(
      job.Get(is_open_mpi ? "OMPI_COMM_WORLD_RANK" : "PMI_RANK"));
  if (!number) {
    return Fail(ErrorCode::kUnsupported, "mpirun has not told the rank");
  }
  step.id = job.Number("SLURM_STEPID");
  SSI_ASSIGN(const Rank rank,
             RankOf(step, *number, job.environment,
                    is_open_mpi ? MpiFamily::kOpenMpi : MpiFamily::kMpich));
  return BecomeRank(rank);
}

Rank LauncherRank(const Step& step, Words launcher, const Words& arguments) {
  launcher.insert(launcher.end(),
                  {step.job.Get(kCommandsVariable) + "/srun", kRankOption});
  // Open MPI would take options such as --mca from anywhere in its command
  // line.
  for (const std::string& argument : arguments) {
    launcher.push_back("+" + argument);
  }
  Rank rank{0, std::move(launcher), step.CommonEnvironment()};
  for (const char* name : kLauncherVariables) {
    if (ValueIn(rank.environment, name).empty() &&
        !step.job.Get(name).empty()) {
      SetVariable(rank.environment, name, step.job.Get(name));
    }
  }
  // It points Intel MPI to Slurm's PMI server.
  std::erase_if(rank.environment, [](const std::string& variable) {
    return variable.starts_with("I_MPI_PMI");
  });
  return rank;
}

Status TruncateOutputs(const Rank& rank) {
  for (const std::string& file : {rank.files[1], rank.files[2]}) {
    if (!file.empty()) {
      std::error_code reported_by_open;
      std::filesystem::create_directories(
          std::filesystem::path(file).parent_path(), reported_by_open);
      SSI_TRY(Open(file, O_WRONLY | O_CREAT | O_TRUNC, 0666));
    }
  }
  return {};
}

Result<int> RunStep(Step step, const Words& arguments) {
  const slurm::Options& options = step.options;
  if (options.Has("chdir")) {
    std::error_code unused;
    SetVariable(step.job.environment, kOriginVariable,
                std::filesystem::current_path(unused));
    if (::chdir(options.Value("chdir").c_str()) != 0) {
      return FailErrno(errno, "enter {}", options.Value("chdir"));
    }
    SetVariable(step.job.environment, "PWD",
                std::filesystem::current_path(unused));
  }
  ResolveProgram(step.options.operands, step.job.environment);
  step.script =
      ReadJobScript(options.Has("multi-prog")
                        ? ReadFile(options.operands.front()).value_or("")
                        : batch::LineOfCommand(options.operands),
                    step.job.environment);
  SSI_ASSIGN(Words launcher, MpiLauncherFor(step));
  const unsigned wanted = step.ranks * step.cpus_per_rank;
  if (wanted > step.job_cpus && !options.Has("overcommit")) {
    PrintTo(
        STDERR_FILENO,
        fmt::format(
            "srun: warning: the step needs {} CPUs, but its {} has {}; {}\n",
            wanted, JobWord(), step.job_cpus,
            AdviceForSize(step.ranks, step.cpus_per_rank)));
  }
  const bool overlaps =
      options.Has("overlap") || options.Has("overcommit") ||
      !(step.job.Get("SLURM_OVERLAP") + step.job.Get("SLURM_STEPID")).empty();
  SSI_ASSIGN(const StepCpus cpus,
             AwaitStepCpus(step.job.Get(kStepsVariable),
                           overlaps ? 0 : std::min(wanted, step.job_cpus),
                           step.job_cpus));
  step.id = cpus.step;
  const Environment common = step.CommonEnvironment();
  std::vector<Rank> ranks(step.ranks);
  for (unsigned number = 0; Rank& rank : ranks) {
    SSI_ASSIGN(rank, RankOf(step, number++, common, MpiFamily::kNone));
    SSI_TRY(options.Value("open-mode").starts_with('a')
                ? Status()
                : TruncateOutputs(rank));
  }
  if (!launcher.empty()) {
    ranks = {LauncherRank(step, std::move(launcher), arguments)};
  }
  return RunRanks(
      ranks, {options.Value("kill-on-bad-exit", "0") != "0", step.time_limit});
}

}  // namespace

Result<int> RunSrun(const OwnJob& job, Words arguments) {
  const bool is_rank = !arguments.empty() && arguments.front() == kRankOption;
  if (is_rank) {
    arguments.erase(arguments.begin());
    for (std::string& argument : arguments) {
      argument.erase(0, 1);
    }
  }
  SSI_ASSIGN(Step step, Step::Parse(job, arguments));
  if (step.options.Has("version")) {
    return ExecuteRealCommand(job, "squeue",
                              {"--version"});  // the real srun may be hidden
  }
  if (step.options.Has("help") || step.options.Value("mpi") == "list") {
    PrintTo(STDOUT_FILENO,
            step.options.Has("help") ? kSrunHelp : "none\npmi2\npmix\n");
    return 0;
  }
  if (step.options.operands.empty()) {
    return Fail(ErrorCode::kInvalid, "No command given to execute");
  }
  if (is_rank) {
    return RunMpiRank(std::move(step));
  }
  // A direct task that was saved by release 0.7.0, or has cleared its
  // environment.
  if (job.Get(kStepsVariable).empty()) {
    return Fail(ErrorCode::kInvalid,
                "in a task of ssi, srun needs the task's SSI_JOB_ variables");
  }
  return RunStep(std::move(step), arguments);
}

}  // namespace ssi::tasks
