#ifndef SSI_HOME_CALLS_REMOTE_ACCESS_JOB_H_
#define SSI_HOME_CALLS_REMOTE_ACCESS_JOB_H_

#include <functional>
#include <optional>

#include "home_calls/agent_jobs.h"
#include "process/memory/memory.h"
#include "process/tracing/remote_access.h"

namespace ssi {

// Has the agent of one thread execute instructions of the program, one at a
// time, with the program's registers. They are put into a slot of the agent's
// page, which each window has.
//
// Owner: the call server.
class RemoteAccessJob final : public AgentJob {
 public:
  // Nothing: it was not executed, and cannot be so.
  using Done = std::function<void(const std::optional<RemoteAccess::State>&)>;
  RemoteAccessJob(HostPid thread, RemoteAddr agent_code)
      : thread_(thread), agent_code_(agent_code) {}

  // Before it is submitted. False: one is under way, or that is none.
  [[nodiscard]] bool Begin(const RemoteAccess& remote_access, Done done);
  std::size_t Prepare(AgentWindow& window) override;
  void Finished(AgentWindow& window) override;
  // The thread has stopped for a fault. If it was the instruction's: with which
  // registers the agent goes on.
  std::optional<Registers> Skip(Registers registers);

 private:
  HostPid thread_;
  RemoteAddr agent_code_;
  RemoteAccess remote_access_;
  std::size_t length_ = 0;
  std::optional<RemoteAddr> slot_;  // while it may succeed
  Done done_;
  std::optional<MemoryFile> memory_;
};

}  // namespace ssi

#endif  // SSI_HOME_CALLS_REMOTE_ACCESS_JOB_H_
