#include "tasks/batch/start_job.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>

#include "base/exit_status.h"
#include "base/paths.h"
#include "base/spawn.h"
#include "base/unique_fd.h"

namespace ssi::batch {

namespace {

// ssirun is in the same directory as this executable.
std::string PathOf(const std::string& program) {
  static const std::string directory = ProgramDirectory();
  return program.starts_with('/') ? program : directory + "/" + program;
}

std::vector<char*> EnvironmentWith(std::string& setting) {
  const std::size_t name_size = setting.find('=') + 1;
  std::vector<char*> environment;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    if (std::strncmp(*entry, setting.c_str(), name_size) != 0) {
      environment.push_back(*entry);
    }
  }
  environment.insert(environment.end(), {setting.data(), nullptr});
  return environment;
}

[[noreturn]] void BecomeJob(const char* program, char* const* arguments,
                            char* const* environment, const Caller& caller,
                            const std::array<int, 3>& streams, pid_t parent) {
  ::setpgid(0, 0);
  // Killing an ssirun kills its job, so killing a batch kills all its jobs.
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  // The last two may be 1 and 2 themselves.
  if (::getppid() != parent || ::dup2(streams[0], 0) < 0 ||
      ::dup2(streams[1], 1) < 0 || ::dup2(streams[2], 2) < 0) {
    ::_exit(kOwnFailure);
  }
  ::pthread_sigmask(SIG_SETMASK, &caller.mask, nullptr);
  ::setrlimit(RLIMIT_NOFILE, &caller.files);
  ::execve(program, arguments, environment);
  (void)std::fprintf(stderr, "ssirun: cannot run the line: %s\n",
                     std::strerror(errno));
  ::_exit(kOwnFailure);
}

}  // namespace

Result<pid_t> StartJob(const std::vector<std::string>& arguments,
                       std::string marker, const Caller& caller, int out,
                       int error) {
  auto words = ArgumentsOf(arguments);
  const auto environment = EnvironmentWith(marker);
  const std::string program = PathOf(arguments[0]);
  SSI_ASSIGN(UniqueFd null, Open("/dev/null", O_RDONLY));
  pid_t parent = ::getpid();
  // fork(2) would cost more than a short job.
  // NOLINTNEXTLINE(bugprone-unsafe-functions,clang-analyzer-security.*)
  pid_t pid = ::vfork();
  if (pid < 0) {
    return FailErrno(errno, "fork");
  }
  if (pid == 0) {
    BecomeJob(program.c_str(), words.data(), environment.data(), caller,
              {null.get(), out, error}, parent);
  }
  ::setpgid(pid, pid);  // parent and child both do this
  return pid;
}

}  // namespace ssi::batch
