#include "tasks/commands/commands.h"

#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <iterator>

#include "base/clock.h"
#include "base/files.h"
#include "base/paths.h"
#include "base/spawn.h"
#include "base/unique_fd.h"
#include "base/wording.h"
#include "slurm/sbatch_options.h"
#include "tasks/commands/apptainer.h"
#include "tasks/commands/cancel.h"
#include "tasks/commands/job_queries.h"
#include "tasks/commands/sbcast.h"
#include "tasks/commands/srun.h"
#include "tasks/job/command_directory.h"

namespace ssi::tasks {

namespace {

// Accounting and dependencies know only the current worker.
Words AskAboutWorker(const OwnJob& job, const std::string& name,
                     Words arguments) {
  std::string id;
  std::string node;
  std::ifstream(job.Get(kCommandsVariable) + "/" + kWorkerFile) >> id >> node;
  id = id.substr(0, id.find('.'));
  for (std::string& word : arguments) {
    const bool is_dependency = (name == "sbatch" || name == "qsub") &&
                               word.contains("after") &&
                               HasJobId(word, ":" + job.id());
    if (!id.empty() && (is_dependency || name == "sacct" || name == "sstat" ||
                        name == "qstat" || name == "scancel" ||
                        (name == "scontrol" && word != "localhost" &&
                         !job.Get(kRecordVariable).empty()))) {
      word = ReplaceJobId(word, job.id(), id);
    } else if (!node.empty() && name == "scontrol" && word == "localhost") {
      word = node;
    }
  }
  return arguments;
}

// Reads standard input, and leaves a copy in its place for the real sbatch.
Result<std::string> PeekAtInput() {
  std::string text(std::istreambuf_iterator<char>(std::cin), {});
  SSI_ASSIGN(const UniqueFd copy, MakeMemFd("script"));
  SSI_TRY(WriteAll(copy.get(), text.data(), text.size()));
  if (::lseek(copy.get(), 0, SEEK_SET) != 0 ||
      ::dup2(copy.get(), STDIN_FILENO) < 0) {
    return FailErrno(errno, "standard input");
  }
  return text;
}

// From the command line of sbatch, or else from its script.
Result<std::string> DependencyOfSubmission(const Words& arguments) {
  auto options = slurm::ReadCommandLine(arguments);
  if (!options) {
    return slurm::SkimCommandLine(arguments).Value("dependency");
  }
  if (std::ranges::any_of(
          std::array{"dependency", "wrap", "help", "usage", "version"},
          [&options](const char* name) { return options->Has(name); })) {
    return options->Value("dependency");
  }
  std::string script;
  if (std::error_code error; options->operands.empty()) {
    SSI_ASSIGN(script, PeekAtInput());
  } else if (std::filesystem::is_regular_file(options->operands.front(),
                                              error)) {
    script = ReadFile(options->operands.front()).value_or("");
  }
  return slurm::SkimScript(script).Value("dependency");
}

// The batch system does not know a task of ssirun, and its worker may end
// before or after it.
Status RefuseDependencyOnTask(const OwnJob& job, const std::string& name,
                              const Words& arguments) {
  bool depends = false;
  if (name == "sbatch") {
    SSI_ASSIGN(const std::string dependency, DependencyOfSubmission(arguments));
    depends = HasJobId(dependency, job.id());
  } else if (name == "qsub") {
    depends = std::ranges::any_of(arguments, [&job](const std::string& word) {
      return word.contains("depend=") && HasJobId(word, job.id());
    });
  }
  if (!depends) {
    return {};
  }
  return Fail(
      ErrorCode::kUnsupported,
      "job {} is a task of ssirun, for which the batch system cannot "
      "wait, so nothing was submitted: submit the new job without this "
      "dependency when the work is done, or run this script with ssibatch",
      job.id());
}

// Waits to be killed, as Slurm would do next.
Result<int> RequeueTask(const OwnJob& job) {
  const auto host = static_cast<pid_t>(job.Number(kRequeueVariable));
  if (host == 0) {
    return Fail(ErrorCode::kUnsupported,
                "job {} runs under ssi, and can be requeued only if you {}",
                job.id(), AdviceFor(Remedy::kSaveItself));
  }
  if (::sigqueue(host, RequeueSignal(),
                 {.sival_int = static_cast<int>(job.Number("SSI_TASK"))}) !=
      0) {
    return FailErrno(errno, "requeue job {}", job.id());
  }
  for (;;) {
    ::pause();
  }
}

// The runner must know that this requeue asks for a fresh start.
Result<int> RequeueOwnJob(const OwnJob& job, const Words& arguments) {
  const std::string marker = job.Get(kRecordVariable) + kOwnRequeueFile;
  SSI_TRY(WriteFileAtomically(marker, "", 0600));
  const pid_t child = ::fork();
  if (child == 0) {
    return ExecuteRealCommand(job, "scontrol",
                              AskAboutWorker(job, "scontrol", arguments));
  }
  int status = 0;
  if (child < 0 || ::waitpid(child, &status, 0) < 0 || status != 0) {
    ::unlink(marker.c_str());
    return 1;
  }
  return 0;
}

// What Slurm does for a task that is a job of its own. ssi still signals the
// task's steps, and describes the job, since Slurm would show only one run.
std::optional<Result<int>> PassToSlurm(const OwnJob& job,
                                       const std::string& name,
                                       const Words& arguments) {
  const auto has = [&arguments](const auto& is_one) {
    return std::ranges::any_of(arguments, is_one);
  };
  const std::string element =
      job.Get("SLURM_ARRAY_JOB_ID") + "_" + job.Get("SLURM_ARRAY_TASK_ID");
  if (name == "scontrol" && has([](const std::string& word) {
        return word.starts_with("requeue");
      })) {
    const std::string subject =
        arguments.back().substr(arguments.back().find('=') + 1);
    if (job.IsNamedBy(subject) || subject == element ||
        subject == job.Get("SLURM_ARRAY_JOB_ID")) {
      return RequeueOwnJob(job, arguments);
    }
  }
  const bool is_slurms =
      name == "scancel"
          ? !has([](const std::string& word) {
              return word.starts_with("-s") || word.starts_with("--si") ||
                     word.contains('.');
            })
          : name == "scontrol" && !has([](const std::string& word) {
              return word.starts_with("sho") || word == "write";
            });
  return is_slurms ? std::optional(ExecuteRealCommand(
                         job, name, AskAboutWorker(job, name, arguments)))
                   : std::nullopt;
}

Result<int> DispatchCommand(const std::string& name, const Words& arguments) {
  const OwnJob job = OwnJob::Read();
  SetTypedCommand(job.Get(kOriginalVariable).empty()
                      ? TypedCommand::kSsirunDirect
                      : TypedCommand::kSsibatch);
  if (std::ranges::contains(kContainerCommands, name)) {
    return RunApptainer(name, arguments, job.of_caller);
  }
  if (job.Get(kRecordVariable).empty()) {
    SSI_TRY(RefuseDependencyOnTask(job, name, arguments));
  }
  if (auto status = job.Get(kRecordVariable).empty()
                        ? std::nullopt
                        : PassToSlurm(job, name, arguments)) {
    return *std::move(status);
  }
  if (name == "sbatch" && !job.Get(kSbatchVariable).empty()) {
    Words command = AskAboutWorker(job, name, arguments);
    command.insert(command.begin(), name);
    ::execve((ProgramDirectory() + "/ssictl").c_str(),
             ArgumentsOf(command).data(),
             ArgumentsOf(WithoutJobVariables(job.of_caller)).data());
  }
  if (name == "sbcast") {
    return RunSbcast(job, arguments);
  }
  if (name == "srun") {
    return RunSrun(job, arguments);
  }
  if (name == "scancel" || name == "qdel") {
    return RunCancel(job, name, arguments);
  }
  if (name == "scontrol" && std::ranges::contains(arguments, "requeue") &&
      job.IsNamedBy(arguments.back().substr(arguments.back().find('=') + 1))) {
    return RequeueTask(job);
  }
  if (name == "scontrol" || name == "squeue") {
    const SystemClock clock;
    const QueryTime now{clock.Real() / std::chrono::seconds(1),
                        clock.Monotonic() / std::chrono::seconds(1)};
    SSI_ASSIGN(const auto answer,
               (name == "squeue" ? AnswerSqueue : AnswerScontrol)(
                   job, arguments, now));
    if (answer) {
      PrintTo(STDOUT_FILENO, answer->text);
      return answer->rest.empty() ? 0
                                  : ExecuteRealCommand(job, name, answer->rest);
    }
  }
  return ExecuteRealCommand(job, name, AskAboutWorker(job, name, arguments));
}

}  // namespace

std::optional<int> RunTaskCommand(std::vector<std::string> argv) {
  const std::string name =
      argv.empty() ? "" : argv[0].substr(argv[0].rfind('/') + 1);
  if (std::ranges::count(kSlurmCommands, name) +
          std::ranges::count(kPbsCommands, name) +
          std::ranges::count(kContainerCommands, name) ==
      0) {
    return std::nullopt;
  }
  ::prctl(PR_SET_NAME,
          ("ssi-" + name).c_str());  // a real srun prevents checkpoints
  argv.erase(argv.begin(),
             argv.begin() +
                 (argv.size() > 2 && argv[1] == kInterpreterOption ? 3 : 1));
  const auto status = DispatchCommand(name, argv);
  if (!status) {
    PrintTo(STDERR_FILENO,
            fmt::format("{}: error: {}\n", name, status.error().message));
  }
  return status.value_or(1);
}

}  // namespace ssi::tasks
