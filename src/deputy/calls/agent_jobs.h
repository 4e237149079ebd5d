// Interfaces for running syscalls in a stand-in through its agent: a work item
// (AgentJob) and the per-thread queue of them (AgentJobs), which Executor
// implements. CallServer and the deputy submit the items.
#ifndef SSI_DEPUTY_CALLS_AGENT_JOBS_H_
#define SSI_DEPUTY_CALLS_AGENT_JOBS_H_

#include <cstddef>

#include "process/tracing/agent_window.h"

namespace ssi {

// A batch of syscalls for the agent to execute.
class AgentJob {
 public:
  virtual ~AgentJob() = default;
  // Writes syscalls and their data to the window and returns their number. If
  // that is 0, Finished() is called at once.
  virtual std::size_t Prepare(AgentWindow& window) = 0;
  // Called as soon as the agent has been handed the syscalls.
  virtual void Posted() {}
  // Called with the results in the window. May submit other jobs and may
  // destroy this one.
  virtual void Finished(AgentWindow& window) = 0;
};

// Runs the jobs of one thread one at a time, in FIFO order. A job is borrowed
// until its Finished() is called.
class AgentJobs {
 public:
  virtual ~AgentJobs() = default;

  virtual void Submit(AgentJob& job) = 0;
  // Returns whether the agent is executing `job`.
  [[nodiscard]] virtual bool Runs(const AgentJob& job) const = 0;
  // Returns whether the agent is executing any job.
  [[nodiscard]] virtual bool Busy() const = 0;
  // Returns whether no job is running or queued.
  [[nodiscard]] virtual bool Idle() const = 0;
  [[nodiscard]] virtual const AgentWindow& window() const = 0;
};

}  // namespace ssi

#endif  // SSI_DEPUTY_CALLS_AGENT_JOBS_H_
