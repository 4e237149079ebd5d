#include "tasks/job/private_paths.h"

#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>

#include "base/path_names.h"
#include "base/paths.h"
#include "base/strings.h"
#include "checkpoint/files/task_files.h"
#include "tasks/job/command_directory.h"
#include "tasks/job/variables.h"
#include "tasks/relay/private_directories.h"

namespace ssi::tasks {

std::vector<std::string> RealDirectoriesFor(const Environment& caller) {
  auto directories =
      SplitAt(ValueIn(caller, "HOME") + ":" + ValueIn(caller, "PATH"), ':');
  std::erase_if(directories, [](const std::string& directory) {
    return !directory.starts_with('/') ||
           ::access(directory.c_str(), X_OK) != 0;
  });
  directories.push_back(DirectoryOf(ControlSocketPath()));
  return directories;
}

SiteScratch WithSpelledOut(SiteScratch scratch, const WorkerJob& worker,
                           const Environment& caller, const JobScript& script) {
  constexpr std::array kJobIdVariables = {"SLURM_JOB_ID", "SLURM_JOBID",
                                          "PBS_JOBID"};
  if (std::ranges::any_of(kJobIdVariables,
                          std::bind_front(&JobScript::Mentions, &script))) {
    Environment as_worker = worker.site;
    as_worker.push_back("SLURM_JOBID=" + worker.id);
    as_worker.append_range(caller);
    std::erase_if(as_worker, [&scratch](const std::string& variable) {
      return scratch.by_variable.contains(NameOfVariable(variable));
    });
    AddSpelledOutScratch(worker, ExpandWords(script.words, as_worker), scratch);
  }
  return scratch;
}

void MakeScratchPrivate(const SiteScratch& scratch, const WorkerJob& worker,
                        TaskJob& job, TaskRelay::Spec& spec) {
  spec.storage = ChooseStorage(scratch);
  for (const std::string& path : scratch.by_job_id) {
    const std::string own = PrivateScratchPath(scratch, path, worker, job.id);
    std::error_code unused;
    spec.scratch_mounts.push_back(
        std::filesystem::weakly_canonical(own, unused));
    spec.new_directories.push_back(own);
  }
  for (const auto& [name, path] : scratch.by_variable) {
    job.scratch[name] = PrivateScratchPath(scratch, path, worker, job.id);
    spec.new_directories.push_back(job.scratch[name]);
    if (IsInOrBelow(job.scratch[name], kMovedScratch)) {
      spec.scratch_origins[job.scratch[name]] = path;
    }
  }
}

// The directory of a submitted job, with its script and its checkpoints, is
// named by its id too. And with a small id, so is /usr/bin/python3.
std::vector<std::string> OwnPathsOf(const TaskJob& job, bool has_run,
                                    const TaskRelay::Spec& spec) {
  auto paths =
      LocalPathsWithId(ExpandWords(job.script.words, spec.environment), job.id);
  std::erase_if(paths, [&spec, has_run](const std::string& own) {
    struct stat info{};
    const bool is_foreign =
        ::lstat(own.c_str(), &info) == 0 &&
        (info.st_uid != ::geteuid() || (!S_ISDIR(info.st_mode) && !has_run));
    return is_foreign ||
           std::ranges::any_of(spec.real_directories,
                               [&own](const std::string& real) {
                                 return checkpoint::LeadsInto(real, own);
                               });
  });
  return paths;
}

Status ServeContainers(const JobScript& script, TaskRelay::Spec& spec) {
  spec.serves_containers = std::ranges::any_of(
      kContainerCommands, std::bind_front(&JobScript::Mentions, &script));
  if (!spec.serves_containers) {
    return {};
  }
  spec.real_directories.push_back(ProgramDirectory());
  return InterceptContainers(DirectoryOf(ControlSocketPath()),
                             script.may_reset_path, spec.environment);
}

}  // namespace ssi::tasks
