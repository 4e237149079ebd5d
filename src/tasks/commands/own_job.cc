#include "tasks/commands/own_job.h"

#include <sys/stat.h>
#include <unistd.h>

#include <fmt/ranges.h>

#include "base/files.h"
#include "base/spawn.h"
#include "base/strings.h"
#include "base/unique_fd.h"
#include "base/wording.h"
#include "fs/shared/file_stat.h"
#include "tasks/job/command_directory.h"
#include "tasks/relay/private_directories.h"

namespace ssi::tasks {

OwnJob OwnJob::Read() {
  OwnJob job{OwnEnvironment(), OwnEnvironment()};
  const auto facts = ReadFile(
      fmt::format("{}{}/{}", kNodeRuntime, kCommandDirectory, kJobFile));
  OverrideVariables(job.environment, SplitAt(facts.value_or(""), '\0'));
  return job;
}

unsigned OwnJob::Number(std::string_view name) const {
  return ParseNumber<unsigned>(Get(name)).value_or(0);
}

std::string OwnJob::id() const {
  const std::string text =
      Get(Get("SLURM_JOB_ID").empty() ? "PBS_JOBID" : "SLURM_JOB_ID");
  return text.substr(0, text.find('.'));
}

bool OwnJob::IsNamedBy(const std::string& word) const {
  return !word.empty() && word.substr(0, word.find('.')) == id();
}

Result<slurm::Options> ParseArguments(std::string_view table, Words arguments) {
  const auto refuse = [](const slurm::BadOption& bad,
                         slurm::Options&) -> Status {
    if (bad.fault == slurm::BadOption::Fault::kLacksValue) {
      return Fail(ErrorCode::kInvalid, "option {} needs a value", bad.word);
    }
    return Fail(ErrorCode::kInvalid,
                "option {} is not available in a {} of ssi{}", bad.word,
                JobWord(), AdviceFor(Remedy::kRealCommands));
  };
  return slurm::ParseOptions(table, std::move(arguments), {}, refuse);
}

Result<int> Execute(const Words& command, const Environment& environment) {
  ::execvpe(command.front().c_str(), ArgumentsOf(command).data(),
            ArgumentsOf(environment).data());
  return FailErrno(errno, "execve(): {}", command.front());
}

Result<int> ExecuteRealCommand(const OwnJob& job, const std::string& name,
                               Words arguments) {
  const Environment environment = WithoutJobVariables(job.of_caller);
  // The task may have cleared the variable that names our directory.
  Words directories = SplitAt(ValueIn(environment, "PATH"), ':');
  std::erase_if(directories, [](const std::string& directory) {
    return StatFile(directory + "/" + kWorkerFile).has_value();
  });
  arguments.insert(arguments.begin(),
                   FindProgram(name, fmt::format("{}:/usr/bin",
                                                 fmt::join(directories, ":"))));
  if (arguments.front().empty()) {
    return Fail(ErrorCode::kUnsupported, "this node has no {} in PATH", name);
  }
  return Execute(arguments, environment);
}

void PrintTo(int fd, std::string_view text) {
  (void)WriteAll(fd, text.data(), text.size());
}

}  // namespace ssi::tasks
