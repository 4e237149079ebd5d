// The guest's end of one remote access (process/tracing/remote_access.h): reads
// the faulting instruction and its operands from a thread in its SIGBUS stop,
// and applies home's reply to that thread. Used by guest_memory.cc.
#ifndef SSI_REMOTE_GUEST_FAULTING_ACCESS_H_
#define SSI_REMOTE_GUEST_FAULTING_ACCESS_H_

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "process/tracing/remote_access.h"
#include "process/tracing/tracee.h"
#include "remote/memory/shared_mappings.h"

namespace ssi {

class FaultingAccess {
 public:
  // Returns nullopt if home cannot execute the instruction for the thread.
  static std::optional<FaultingAccess> Read(const Tracee& tracee,
                                            const Registers& registers,
                                            const SharedMappings& areas);

  [[nodiscard]] const RemoteAccess& request() const { return request_; }
  [[nodiscard]] std::span<const std::byte> operands() const {
    return operands_;
  }
  [[nodiscard]] RemoteInstruction::Kind kind() const {
    return instruction_.kind;
  }
  // Advances the thread past the instruction. Returns false if it faulted, on
  // either node.
  [[nodiscard]] bool Complete(std::span<const std::byte> reply);

 private:
  FaultingAccess(const Tracee& tracee, const Registers& registers)
      : tracee_(tracee), before_(registers), request_{StateOf(registers)} {}
  bool ReadVectors();
  bool ReadString(const SharedMappings& areas);
  bool WriteResults(std::span<const std::byte> results);

  Tracee tracee_;
  Registers before_;
  RemoteAccess request_;
  RemoteInstruction instruction_;
  std::vector<std::byte> operands_;
  std::vector<std::byte> extended_state_;  // kVector
};

}  // namespace ssi

#endif  // SSI_REMOTE_GUEST_FAULTING_ACCESS_H_
