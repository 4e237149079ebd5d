#ifndef SSI_HOME_CALLS_AGENT_JOBS_H_
#define SSI_HOME_CALLS_AGENT_JOBS_H_

#include <cstddef>

#include "process/tracing/agent_window.h"

namespace ssi {

// Something for the agent of a stand-in to execute.
class AgentJob {
 public:
  virtual ~AgentJob() = default;
  // Fills calls and data of the window; returns how many calls. 0: nothing to
  // do after all, Finished comes at once.
  virtual std::size_t Prepare(AgentWindow& window) = 0;
  // The results stand in the window's calls. May submit other jobs and may
  // destroy this one.
  virtual void Finished(AgentWindow& window) = 0;
};

// Who has the jobs of one thread carried out, one after the other, in the order
// in which they were submitted. A job is borrowed until its Finished.
class AgentJobs {
 public:
  virtual ~AgentJobs() = default;

  virtual void Submit(AgentJob& job) = 0;
  // This job is in the agent.
  [[nodiscard]] virtual bool Runs(const AgentJob& job) const = 0;
  // A job is in the agent.
  [[nodiscard]] virtual bool Busy() const = 0;
  // None is, and none waits.
  [[nodiscard]] virtual bool Idle() const = 0;
  [[nodiscard]] virtual const AgentWindow& window() const = 0;
};

}  // namespace ssi

#endif  // SSI_HOME_CALLS_AGENT_JOBS_H_
