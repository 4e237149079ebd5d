#include "tasks/host/host_context.h"

#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/paths.h"
#include "base/wording.h"
#include "tasks/batch/script.h"
#include "tasks/job/private_paths.h"
#include "tasks/job/variables.h"
#include "tasks/relay/task_relay.h"

namespace ssi::tasks {

namespace {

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
  SetTypedCommand(TypedCommand::kSsirunDirect);
  run = RunDirectory(setup.run_directory());
  SSI_TRY(CheckTrusted(run.path()));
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
    real_directories = RealDirectoriesFor(environment);
    real_directories.insert(real_directories.end(),
                            {setup.working_directory(), run.path()});
    can_save = TaskRelay::CheckSupport();
  }
  jobs.emplace(setup, can_save.has_value());
  return {};
}

}  // namespace ssi::tasks
