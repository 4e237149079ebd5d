#include "ssictl_in_job.h"

#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>

#include "base/spawn.h"
#include "ssictl_ask.h"
#include "tasks/submitted/job_access.h"
#include "tasks/submitted/overview.h"

namespace ssi {

namespace {

using slurm::Words;

int RunToItsEnd(const Words& command) {
  const auto child =
      Spawn(command, {.streams = {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}});
  int status = 0;
  if (!child || ::waitpid(*child, &status, 0) < 0) {
    return Complain(child ? "lost its step" : child.error().message);
  }
  return WIFEXITED(status) ? WEXITSTATUS(status) : 1;
}

// Without a task there is only Slurm to ask. `before` has the subcommand.
int RunWithoutTask(const queue::RunningJob& job, Words command,
                   const Words& before, Words after) {
  if (before.front() == "kill") {
    command = job.scancel;
    command.push_back("--signal=" +
                      (before.size() > 1
                           ? before.back().substr(before.back().find('=') + 1)
                           : "TERM"));
    return RunToItsEnd(command);
  }
  if (before.front() != "exec" && before.front() != "debug") {
    return Complain("ssi does not save this job, so it has no task");
  }
  if (!after.empty() && after.front() == "--") {
    after.erase(after.begin());
  }
  if (after.empty()) {
    after = {"/bin/sh", "-c", R"(exec "${SHELL:-/bin/sh}")"};
  }
  command.insert(command.end(), after.begin(), after.end());
  return RunToItsEnd(command);
}

int RunInJob(const std::string& id, const Words& before, const Words& after) {
  const auto job = queue::FindRunningJob(id);
  if (!job) {
    Complain(job.error().message);
    return 2;
  }
  Words command = job->step;
  if (!command.empty() &&
      (before.front() == "exec" || before.front() == "debug") &&
      ::isatty(STDIN_FILENO) != 0 && ::isatty(STDOUT_FILENO) != 0) {
    command.emplace_back("--pty");
  }
  if (job->runtime_directory.empty()) {
    return RunWithoutTask(*job, command, before, after);
  }
  command.insert(command.end(),
                 {"/usr/bin/env", "-u", "SSI_CONTROL",
                  "SSI_RUNTIME_DIR=" + job->runtime_directory, job->ssictl});
  command.insert(command.end(), before.begin(), before.end());
  command.push_back(std::to_string(job->number));
  command.insert(command.end(), after.begin(), after.end());
  return RunToItsEnd(command);
}

}  // namespace

std::optional<int> ForwardToJobs(std::vector<std::string>& words) {
  constexpr std::array kSubcommands = {"checkpoint", "debug",  "exec",
                                       "home",       "kill",   "lock",
                                       "migrate",    "unlock", "where"};
  if (words.empty() || !std::ranges::contains(kSubcommands, words.front())) {
    return std::nullopt;
  }
  auto first = words.begin() + 1;
  while (first != words.end() &&
         (first->starts_with('-') || first[-1] == "-s" ||
          first[-1] == "--signal")) {
    ++first;
  }
  const Words before(words.begin(), first);
  if (words.front() != "kill") {
    return first != words.end() && queue::IsJobId(*first)
               ? std::optional(
                     RunInJob(*first, before, {first + 1, words.end()}))
               : std::nullopt;
  }
  const auto jobs = std::ranges::stable_partition(first, words.end(),
                                                  std::not_fn(queue::IsJobId));
  int worst = 0;
  for (const std::string& id : jobs) {
    worst = std::max(worst, RunInJob(id, before, {}));
  }
  const bool has_only_jobs = !jobs.empty() && jobs.begin() == first;
  words.erase(jobs.begin(), jobs.end());
  return has_only_jobs || worst != 0 ? std::optional(worst) : std::nullopt;
}

}  // namespace ssi
