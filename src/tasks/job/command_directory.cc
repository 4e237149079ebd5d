#include "tasks/job/command_directory.h"

#include <unistd.h>

#include <filesystem>
#include <span>

#include "base/files.h"
#include "base/paths.h"
#include "fs/file_stat.h"
#include "relay/task/private_directories.h"
#include "tasks/job/variables.h"
#include "workers/command.h"

namespace ssi::tasks {

namespace {

// Unlike a mounted ssid, an interpreter still finds the libraries beside it.
constexpr const char* kSrunScript = "/.srun";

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

std::map<std::string, std::string> SrunReplacements(
    const std::string& runtime, const std::string& search_path) {
  const std::string script = runtime + kCommandDirectory + kSrunScript;
  std::map<std::string, std::string> replacements;
  for (const std::string& directory :
       workers::SplitAt(search_path + ":/usr/bin", ':')) {
    std::error_code missing;
    // A link to a file of another name may serve other commands too.
    const auto path = std::filesystem::canonical(directory + "/srun", missing);
    if (path.filename() == "srun" && ::access(script.c_str(), X_OK) == 0) {
      replacements[path] = script;
    }
  }
  return replacements;
}

}  // namespace ssi::tasks
