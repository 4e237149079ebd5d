#include "batch/running_jobs.h"

#include <signal.h>

#include <utility>

namespace ssi::batch {

std::optional<RunningJob> RunningJobs::End(pid_t pid) {
  auto job = jobs_.extract(pid);
  if (!job) {
    return std::nullopt;
  }
  if (job.mapped().terminating) {
    ending_.insert(pid);
  }
  return std::move(job.mapped());
}

void RunningJobs::ForEach(const std::function<void(RunningJob&)>& function) {
  for (auto& [pid, job] : jobs_) {
    function(job);
  }
}

void RunningJobs::Signal(int signal) const {
  for (pid_t group : ending_) {
    ::kill(-group, signal);
  }
  for (const auto& [pid, job] : jobs_) {
    ::kill(-pid, signal);
    if (signal == SIGKILL) {
      ::kill(pid, signal);  // ssirun left the group; its job dies with it
    }
  }
}

void RunningJobs::TerminateAll(
    int signal, const std::function<void(RunningJob&)>& function) {
  ForEach([&function](RunningJob& job) {
    function(job);
    job.terminating = true;
  });
  Signal(signal);
}

bool RunningJobs::AnyGroupAlive() {
  std::erase_if(ending_, [](pid_t group) { return ::kill(-group, 0) != 0; });
  return !ending_.empty();
}

}  // namespace ssi::batch
