#include "tasks/queue/runner/private_node.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <csignal>
#include <cstring>
#include <filesystem>

#include "base/clock.h"
#include "base/environment.h"
#include "base/files.h"
#include "node/up/start_ssid.h"
#include "proto/task_numbers.h"
#include "slurm/workers/batch_system.h"

namespace ssi::queue {

namespace {

// The node takes its variables for the site's, as when it looks for scratch.
void RemoveCallersVariables(const Job& job) {
  const Environment own = OwnEnvironment();
  for (const std::string& variable : job.environment()) {
    if (const std::string name = NameOfVariable(variable);
        !workers::IsKeptByPools(name) && !name.starts_with("SLURM") &&
        std::ranges::contains(own, variable)) {
      ::unsetenv(name.c_str());
    }
  }
}

}  // namespace

Result<std::unique_ptr<PrivateNode>> PrivateNode::Start(const Job& job,
                                                        const std::string& name,
                                                        const std::string& log,
                                                        unsigned time_limit) {
  std::string directory = "/tmp/ssi-job-XXXXXX";
  if (::mkdtemp(directory.data()) == nullptr) {
    return Fail(ErrorCode::kUnsupported, "create {}: {}", directory,
                std::strerror(errno));
  }
  auto node = std::make_unique<PrivateNode>(directory);
  ::setenv("SSI_RUNTIME_DIR", directory.c_str(), 1);
  ::unsetenv("SSI_CONTROL");
  SSI_ASSIGN(const proto::Key key, proto::Key::Random());
  SSI_ASSIGN(const UniqueFd output,
             Open(log, O_WRONLY | O_CREAT | O_TRUNC, 0600));
  SSI_ASSIGN(Pipe ready, MakePipe());
  node->pid_ = ::fork();
  if (node->pid_ == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    ::setpgid(0, 0);  // out of the reach of `scancel --full`
    sigset_t none{};
    ::sigprocmask(SIG_SETMASK, &none, nullptr);
    ::dup2(output.get(), STDOUT_FILENO);
    ::dup2(output.get(), STDERR_FILENO);
    RemoveCallersVariables(job);
    ::setenv(proto::kWorkerStartVariable,
             std::to_string(SystemClock().Real().count()).c_str(), 1);
    for (const std::string& criu :
         {job.slurm().programs().criu_copy(), job.slurm().programs().criu()}) {
      if (::access(criu.c_str(), X_OK) == 0) {
        ::setenv("SSI_CRIU", criu.c_str(), 1);
      }
    }
    std::vector<std::string> options = {
        "--config",    "/dev/null",     "--name",  name,          "--listen",
        "127.0.0.1:0", "--accept-jobs", "--owner", "share",       "--speed",
        "1",           "--grace",       "15",      "--for-runner"};
    if (time_limit > 0) {
      options.push_back(fmt::format("--time-limit={}", time_limit));
    }
    (void)up::ExecSsid(key, options, std::move(ready.in));
    ::_exit(1);
  }
  SSI_ASSIGN(node->process_, ProcessHandle::Open(node->pid_));
  ready.in.Reset();
  if (char byte = 0; !ReadAll(ready.out.get(), &byte, 1)) {
    return Fail(ErrorCode::kUnsupported, "its ssid does not start; see {}",
                log);
  }
  return node;
}

// Its task host must get to release its lease, or the next run waits for that.
PrivateNode::~PrivateNode() {
  if (pid_ > 0 && !process_.HasExited()) {
    ::kill(pid_, SIGINT);
  }
  if (!process_.AwaitExit(std::chrono::seconds(3))) {
    (void)process_.Kill();
  }
  process_.Reap();
  std::error_code ignored;
  std::filesystem::remove_all(directory_, ignored);
}

}  // namespace ssi::queue
