// Home side of remote access to shared memory: the agent executes a single
// instruction of the remote process in the stand-in, with that process's
// registers. Submitted by CallServer.
#ifndef SSI_DEPUTY_CALLS_REMOTE_ACCESS_JOB_H_
#define SSI_DEPUTY_CALLS_REMOTE_ACCESS_JOB_H_

#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "deputy/calls/agent_jobs.h"
#include "process/memory/memory.h"
#include "process/tracing/remote_access.h"

namespace ssi {

// The instruction is written to a slot in the agent's code page; each window
// has its own slot.
//
// Owner: CallServer.
class RemoteAccessJob final : public AgentJob {
 public:
  // Receives the new state and the operands, or nullopt if the instruction
  // cannot run this way.
  using Done = std::function<void(const std::optional<RemoteAccess::State>&,
                                  std::span<const std::byte> operands)>;
  RemoteAccessJob(HostPid thread, RemoteAddr agent_code)
      : thread_(thread), agent_code_(agent_code) {}

  // Call before submitting the job. Returns false if an access is in progress
  // or the kRemoteAccess frame `request` is invalid.
  [[nodiscard]] bool Begin(std::span<const std::byte> request, Done done);
  std::size_t Prepare(AgentWindow& window) override;
  void Finished(AgentWindow& window) override;
  // Call when the thread has stopped for a fault. If the instruction caused it,
  // returns the registers with which the agent continues.
  std::optional<Registers> Skip(Registers registers);

 private:
  [[nodiscard]] bool PlaceOperands(std::span<std::byte> area) const;
  // For a copy: the register that points to the guest's private memory.
  [[nodiscard]] std::size_t PrivatePointer() const;

  HostPid thread_;
  RemoteAddr agent_code_;
  RemoteAccess remote_access_;
  RemoteInstruction instruction_;
  std::vector<std::byte> operands_;
  std::optional<RemoteAddr> slot_;  // reset on a fault
  Done done_;
  std::optional<MemoryFile> memory_;
};

}  // namespace ssi

#endif  // SSI_DEPUTY_CALLS_REMOTE_ACCESS_JOB_H_
