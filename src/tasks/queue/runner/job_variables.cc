#include "tasks/queue/runner/job_variables.h"

#include <algorithm>

#include <fmt/format.h>

#include "tasks/job/variables.h"

namespace ssi::queue {

namespace {

// The beginnings of NAME=VALUE.
constexpr std::array kOfOneRun = {
    "SLURM_JOB_NODELIST=",   "SLURM_NODELIST=",     "SLURMD_NODENAME=",
    "SLURM_JOB_START_TIME=", "SLURM_JOB_END_TIME=", "SLURM_RESTART_COUNT=",
    "SLURM_TASK_PID=",       "SLURM_TOPOLOGY_",     "SLURM_CPU_BIND"};

// A direct task has these, but a job only if it asks for them.
constexpr std::array kOnRequest = {"SLURM_NTASKS", "SLURM_NPROCS",
                                   "SLURM_CPUS_PER_TASK", "SLURM_MEM_PER_CPU",
                                   "SLURM_MEM_PER_NODE"};

}  // namespace

Environment VariablesOfScript(const Environment& real, unsigned own_requeues) {
  Environment changes(kOnRequest.begin(), kOnRequest.end());
  changes.insert(changes.end(), kPoolVariables.begin(), kPoolVariables.end());
  for (const std::string& variable : real) {
    // A path, as in SLURM_TMPDIR, may be the site's scratch, which the task
    // replaces.
    const bool is_path = variable.contains("=/") &&
                         !variable.starts_with("SLURM_SUBMIT_DIR=") &&
                         !variable.starts_with("SLURM_JOB_NAME=");
    const bool is_stale =
        is_path ||
        std::ranges::any_of(kOfOneRun, [&variable](const char* start) {
          return variable.starts_with(start);
        });
    if (variable.starts_with("SLURM")
            ? !is_stale
            : std::ranges::contains(kPoolVariables, NameOfVariable(variable))) {
      changes.push_back(variable);
    }
  }
  // Toil would lock files below /run, which no checkpoint can take along.
  if (ValueIn(real, "SLURM_JOB_NAME").starts_with("toil_job_") &&
      ValueIn(real, "TOIL_COORDINATION_DIR").empty()) {
    changes.emplace_back("TOIL_COORDINATION_DIR=/tmp");
  }
  const std::string ranks = ValueIn(real, "SLURM_NTASKS");
  changes.push_back(
      fmt::format("{}={}", tasks::kRanksVariable, ranks.empty() ? "1" : ranks));
  changes.push_back("SSI_CPUS=" + ValueIn(real, "SLURM_CPUS_ON_NODE"));
  changes.push_back(own_requeues == 0
                        ? "SLURM_RESTART_COUNT"
                        : fmt::format("SLURM_RESTART_COUNT={}", own_requeues));
  return changes;
}

}  // namespace ssi::queue
