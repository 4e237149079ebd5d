// Decides all environment variables of a direct task. On a pool's worker, a
// task sees a one-node batch job of its own, in which nothing goes stale when
// it moves. Elsewhere it sees its node's job. Pure.
#ifndef SSI_TASKS_JOB_TASK_ENVIRONMENT_H_
#define SSI_TASKS_JOB_TASK_ENVIRONMENT_H_

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "tasks/job/job_script.h"
#include "tasks/request.h"

namespace ssi::tasks {

struct TaskJob {
  enum class View : std::uint8_t {
    kUnchanged,  // the node's job and step: --worker-job
    kNodeJob,
    kOwnJob,
  };
  View view = View::kNodeJob;
  TaskRequest request;
  bool is_movable = false;     // it runs under a relay, with a private /tmp
  bool shares_tmpdir = false;  // the node sees the caller's
  std::vector<unsigned> gpus;  // indexes into the node's list; empty: all
  bool has_amd_gpus = false;
  std::optional<unsigned> restarts;  // set under --requeue

  // For kOwnJob.
  std::string id;
  std::string submit_directory;
  std::string submit_host;
  JobScript script;
  std::map<std::string, std::string> scratch;  // the variables that name it
  std::string commands;                        // see variables.h for these four
  std::string steps;
  std::int64_t start = 0;
  std::int64_t timeout = 0;
  std::string node_file;  // for PBS
};

// `node` is the environment of the node's ssid.
Environment TaskEnvironment(const Environment& caller, const Environment& node,
                            const TaskJob& job);

// For a submitted job: Slurm's variables, with the few changes that keep them
// true on its next node.
Environment SubmittedEnvironment(const Environment& real, const TaskJob& job);

// Returns the variables that the site and the batch system have given to a
// worker's job, without those that describe its size or step.
Environment SiteVariables(const Environment& node);

// In MiB: the request, or else the task's share of its worker; 0 if unknown.
std::uint64_t MemoryOf(const TaskRequest& request, const Environment& node);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_JOB_TASK_ENVIRONMENT_H_
