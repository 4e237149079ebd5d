#include "tasks/host/host_context.h"

#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <sstream>

#include "base/paths.h"
#include "base/wording.h"
#include "fs/shared/same_file.h"
#include "tasks/batch/script.h"
#include "tasks/job/variables.h"
#include "tasks/relay/task_relay.h"

namespace ssi::tasks {

namespace {

// Returns the directories that a private /tmp must not hide.
std::vector<std::string> RealDirectories(const HostContext& context) {
  std::vector<std::string> directories = {context.setup.working_directory(),
                                          context.run.path(),
                                          DirectoryOf(ControlSocketPath())};
  if (context.setup.job().is_submitted()) {
    directories.push_back(DirectoryOf(context.run.path()));  // has the script
  }
  std::istringstream others(ValueIn(context.environment, "HOME") + ":" +
                            ValueIn(context.environment, "PATH"));
  for (std::string directory; std::getline(others, directory, ':');) {
    if (directory.starts_with('/') && ::access(directory.c_str(), X_OK) == 0) {
      directories.push_back(directory);
    }
  }
  return directories;
}

// Tasks inherit them. A login node's lower limits are not meant for computing.
void RaiseLimits(const BatchSetup& setup) {
  for (int i = 0; i < std::min<int>(setup.limits_size(), RLIMIT_NLIMITS); ++i) {
    rlimit limit{};
    if (::getrlimit(i, &limit) == 0 && limit.rlim_cur < setup.limits(i)) {
      limit.rlim_cur = std::min<rlim_t>(setup.limits(i), limit.rlim_max);
      ::setrlimit(i, &limit);
    }
  }
}

}  // namespace

Status HostContext::Adopt(const BatchSetup& given) {
  setup = given;
  SetTypedCommand(setup.job().is_submitted() ? TypedCommand::kSsibatch
                                             : TypedCommand::kSsirunDirect);
  run = RunDirectory(setup.run_directory());
  // A submitted job's script is beside its run directory.
  SSI_TRY(CheckTrusted(run.path()));
  SSI_TRY(setup.job().is_submitted() ? CheckTrusted(DirectoryOf(run.path()))
                                     : Status());
  environment = WithoutJobVariables(
      {setup.environment().begin(), setup.environment().end()});
  RaiseLimits(setup);
  SSI_ASSIGN(null, Open("/dev/null", O_RDONLY));
  if (::access(setup.shell().c_str(), X_OK) != 0) {
    setup.set_shell(batch::ShellForLines());
  }
  if (::chdir(setup.working_directory().c_str()) != 0) {
    return FailErrno(errno, "enter {}", setup.working_directory());
  }
  can_save =
      Fail(ErrorCode::kUnsupported, "it was started without --checkpoint");
  if (setup.has_requeue()) {
    can_save = Fail(ErrorCode::kUnsupported, "it saves itself ({})",
                    AdviceFor(Remedy::kRequeue));
  } else if (setup.has_saving() && setup.gpus() > 0) {
    // Even before it opens them: its variables would name another task's.
    can_save = Fail(ErrorCode::kUnsupported, "they have GPUs");
  } else if (setup.has_saving()) {
    real_directories = RealDirectories(*this);
    can_save = TaskRelay::CheckSupport();
  }
  jobs.emplace(setup, can_save.has_value());
  return {};
}

}  // namespace ssi::tasks
