#include "tasks/submitted/plain_sbatch.h"

#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <iostream>

#include "base/environment.h"
#include "base/files.h"
#include "base/spawn.h"
#include "base/unique_fd.h"
#include "slurm/find_command.h"
#include "tasks/submitted/sbatch_call.h"
#include "tasks/submitted/submit.h"

namespace ssi::queue {

Result<int> ExecuteSbatch(slurm::Words arguments,
                          const std::optional<std::string>& input) {
  arguments.insert(
      arguments.begin(),
      slurm::FindSlurmCommand("sbatch", ValueIn(OwnEnvironment(), "PATH")));
  if (arguments.front().empty()) {
    return Fail(ErrorCode::kUnsupported, "Slurm's own sbatch is not in PATH");
  }
  if (input) {
    SSI_ASSIGN(const UniqueFd copy, MakeMemFd("script"));
    SSI_TRY(WriteAll(copy.get(), input->data(), input->size()));
    ::lseek(copy.get(), 0, SEEK_SET);
    ::dup2(copy.get(), STDIN_FILENO);
  }
  ::execv(arguments.front().c_str(), ArgumentsOf(arguments).data());
  return FailErrno(errno, "execute {}", arguments.front());
}

Result<int> SubmitAsSbatch(const slurm::Words& arguments) {
  const auto line = slurm::ReadCommandLine(arguments);
  if (!line || line->Has("help") || line->Has("usage") ||
      line->Has("version") || std::getenv(kSubmittingVariable) != nullptr) {
    return ExecuteSbatch(arguments, std::nullopt);
  }
  const auto script = LoadScript(*line);
  const auto status = script ? Submit(*line, *script, Caller::kSbatch)
                             : std::unexpected(script.error());
  if (status) {
    return status;
  }
  // Tools parse both streams.
  if (script && ::isatty(STDERR_FILENO) != 0) {
    std::cerr << "sbatch: ssi leaves this job to Slurm: "
              << status.error().message << '\n';
  }
  std::error_code unused;
  if (!script || line->Has("wrap") ||
      (!line->operands.empty() &&
       std::filesystem::is_regular_file(script->name, unused))) {
    return ExecuteSbatch(arguments, std::nullopt);
  }
  // A pipe cannot be read again.
  slurm::Words words = arguments;
  if (!line->operands.empty()) {
    words[words.size() - line->operands.size()] = "/dev/stdin";
  }
  return ExecuteSbatch(std::move(words), script->text);
}

}  // namespace ssi::queue
