#include "tasks/job/command_directory.h"

#include <unistd.h>

#include <filesystem>
#include <span>

#include "base/files.h"
#include "base/paths.h"
#include "base/strings.h"
#include "fs/shared/file_stat.h"
#include "tasks/job/variables.h"
#include "tasks/relay/private_directories.h"

namespace ssi::tasks {

namespace {

// Unlike a mounted ssid, an interpreter still finds the libraries beside it.
constexpr const char* kSrunScript = "/.srun";
constexpr const char* kContainerCommandDirectory = "/containers";

}  // namespace

Status InstallCommands(const std::string& runtime, const Environment& node) {
  const std::string directory = runtime + kCommandDirectory;
  const std::string program = ProgramDirectory() + "/ssid";
  const std::string installed =
      TargetOf(directory + "/srun") + TargetOf(directory + "/qsub");
  if (installed == program) {
    return {};
  }
  std::error_code unused;
  if (!installed.empty()) {  // by an earlier ssid
    std::filesystem::remove_all(directory, unused);
  }
  const std::string draft = fmt::format("{}.{}", directory, ::getpid());
  SSI_TRY(MakeMissingDirectories(draft));
  const bool is_pbs = ValueIn(node, "SLURM_JOB_ID").empty() &&
                      !ValueIn(node, "PBS_JOBID").empty();
  using Names = std::span<const char* const>;
  for (const char* name :
       is_pbs ? Names(kPbsCommands) : Names(kSlurmCommands)) {
    if (::symlink(program.c_str(), (draft + "/" + name).c_str()) != 0 &&
        errno != EEXIST) {
      return FailErrno(errno, "create {}/{}", draft, name);
    }
  }
  SSI_TRY(
      WriteFileAtomically(draft + kSrunScript,
                          fmt::format("#!{}{}/srun {}\n", kNodeRuntime,
                                      kCommandDirectory, kInterpreterOption),
                          0700));
  SSI_TRY(WriteFileAtomically(
      draft + "/" + kWorkerFile,
      fmt::format("{} {}\n",
                  ValueIn(node, is_pbs ? "PBS_JOBID" : "SLURM_JOB_ID"),
                  ValueIn(node, "SLURMD_NODENAME")),
      0600));
  if (::rename(draft.c_str(), directory.c_str()) != 0 && errno != ENOTEMPTY &&
      errno != EEXIST) {
    return FailErrno(errno, "create {}", directory);
  }
  std::filesystem::remove_all(draft, unused);
  return {};
}

Status InterceptContainers(const std::string& runtime, bool may_reset_path,
                           Environment& environment) {
  const std::string program = ProgramDirectory() + "/ssid";
  const std::string path = ValueIn(environment, "PATH");
  // Each has its own directory, so that PATH gains no command.
  for (const std::string name : kContainerCommands) {
    const std::string directory =
        fmt::format("{}/{}", kContainerCommandDirectory, name);
    const std::string link = runtime + directory + "/" + name;
    SSI_TRY(MakeMissingDirectories(runtime + directory));
    if (const std::string old = TargetOf(link);
        !old.empty() && old != program) {
      ::unlink(link.c_str());
    }
    if (::symlink(program.c_str(), link.c_str()) != 0 && errno != EEXIST) {
      return FailErrno(errno, "create {}", link);
    }
    if (std::ranges::any_of(
            SplitAt(path, ':'), [&name](const std::string& one) {
              return ::access((one + "/" + name).c_str(), X_OK) == 0;
            })) {
      SetVariable(
          environment, "PATH",
          kNodeRuntime + directory + ":" + ValueIn(environment, "PATH"));
    }
    if (may_reset_path &&
        ValueIn(environment, FunctionVariable(name)).empty()) {
      SetVariable(environment, FunctionVariable(name),
                  fmt::format("() {{ PATH={}{}:$PATH command {} \"$@\"\n}}",
                              kNodeRuntime, directory, name));
    }
  }
  return {};
}

Environment WithRealContainers(Environment environment) {
  const auto is_ours = [](const std::string& text) {
    return text.contains(
        fmt::format("{}{}", kNodeRuntime, kContainerCommandDirectory));
  };
  auto directories = SplitAt(ValueIn(environment, "PATH"), ':');
  std::erase_if(directories, is_ours);
  SetVariable(environment, "PATH", fmt::to_string(fmt::join(directories, ":")));
  std::erase_if(environment, [&](const std::string& variable) {
    return variable.starts_with("BASH_FUNC_") && is_ours(variable);
  });
  return environment;
}

std::map<std::string, std::string> ReplacementsOf(
    const std::string& command, const std::string& script,
    const std::string& search_path) {
  std::map<std::string, std::string> replacements;
  for (const std::string& directory : SplitAt(search_path + ":/usr/bin", ':')) {
    std::error_code missing;
    // A link to a file of another name may serve other commands too.
    const auto path = std::filesystem::canonical(
        std::filesystem::path(directory) / command, missing);
    if (path.filename() == command && ::access(script.c_str(), X_OK) == 0) {
      replacements[path] = script;
    }
  }
  return replacements;
}

std::map<std::string, std::string> SrunReplacements(
    const std::string& runtime, const std::string& search_path) {
  return ReplacementsOf("srun", runtime + kCommandDirectory + kSrunScript,
                        search_path);
}

}  // namespace ssi::tasks
