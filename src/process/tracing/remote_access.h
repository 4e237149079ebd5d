// Remote access to shared memory whose contents are at home: the faulting
// instruction of a remote thread is sent there with its registers, and the
// agent executes it. Has the x86-64 decoder and the wire format. Used by
// remote/calls/forwarder.h and home_calls/remote_access_job.h.
#ifndef SSI_PROCESS_TRACING_REMOTE_ACCESS_H_
#define SSI_PROCESS_TRACING_REMOTE_ACCESS_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

#include "process/tracing/registers.h"

namespace ssi {

// The payload of a kRemoteAccess frame and of its reply, in its in-memory
// layout.
struct RemoteAccess {
  // In the order in which the agent loads them (agent_code.S).
  struct State {
    std::uint64_t flags = 0;
    std::array<std::uint64_t, 15> general{};  // all but rsp
  };
  State state;
  std::array<std::uint8_t, 16> code{};  // the instruction, then any bytes
};
static_assert(sizeof(RemoteAccess) == 144);

// Returns the length of an instruction that can be executed remotely, or 0. It
// must have one memory operand and use only general registers other than rsp.
std::size_t LengthOfRemoteAccess(std::span<const std::uint8_t> code);

// Only the arithmetic flags are transferred, in both directions.
RemoteAccess::State StateOf(const Registers& registers);
RemoteAccess::State WithSafeFlags(RemoteAccess::State state);
// Returns `before` with `state` applied and rip advanced past the instruction.
Registers AfterRemoteAccess(const Registers& before,
                            const RemoteAccess::State& state,
                            std::size_t length);

}  // namespace ssi

#endif  // SSI_PROCESS_TRACING_REMOTE_ACCESS_H_
