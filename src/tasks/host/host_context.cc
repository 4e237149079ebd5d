#include "tasks/host/host_context.h"

#include <fcntl.h>
#include <unistd.h>

#include <sstream>

#include "base/paths.h"
#include "batch/script.h"
#include "fs/same_file.h"
#include "relay/task/task_relay.h"

namespace ssi::tasks {

namespace {

// Returns the directories that a private /tmp must not hide.
std::vector<std::string> RealDirectories(const HostContext& context) {
  std::vector<std::string> directories = {context.setup.working_directory(),
                                          context.run.path(),
                                          DirectoryOf(ControlSocketPath())};
  std::istringstream others(ValueIn(context.environment, "HOME") + ":" +
                            ValueIn(context.environment, "PATH"));
  for (std::string directory; std::getline(others, directory, ':');) {
    if (directory.starts_with('/') && ::access(directory.c_str(), X_OK) == 0) {
      directories.push_back(directory);
    }
  }
  return directories;
}

}  // namespace

Status HostContext::Adopt(const BatchSetup& given) {
  setup = given;
  run = RunDirectory(setup.run_directory());
  environment =
      TaskEnvironment({setup.environment().begin(), setup.environment().end()},
                      OwnEnvironment(), setup.cpus());
  SetVariable(environment, "SSI_CONTROL", ControlSocketPath());
  SSI_ASSIGN(null, Open("/dev/null", O_RDONLY));
  if (::access(setup.shell().c_str(), X_OK) != 0) {
    setup.set_shell(batch::ShellForLines());
  }
  if (::chdir(setup.working_directory().c_str()) != 0) {
    return FailErrno(errno, "enter {}", setup.working_directory());
  }
  can_save =
      Fail(ErrorCode::kUnsupported, "it was started without --checkpoint");
  if (setup.has_saving()) {
    real_directories = RealDirectories(*this);
    can_save = TaskRelay::CheckSupport();
  }
  return {};
}

}  // namespace ssi::tasks
