// One instruction of a thread that is away, on memory that it shares with
// others. The bytes of that are at home alone, so the instruction goes there.
#ifndef SSI_PROCESS_TRACING_REMOTE_ACCESS_H_
#define SSI_PROCESS_TRACING_REMOTE_ACCESS_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

#include "process/tracing/registers.h"

namespace ssi {

// The payload of a kRemoteAccess frame and of its reply, as it is in memory.
struct RemoteAccess {
  // In the order in which the agent loads them (agent_code.S).
  struct State {
    std::uint64_t flags = 0;
    std::array<std::uint64_t, 15> general{};  // all but rsp
  };
  State state;
  std::array<std::uint8_t, 16> code{};  // the instruction, and anything
};
static_assert(sizeof(RemoteAccess) == 144);

// Of an instruction that can be executed elsewhere: one operand in memory, and
// general registers but the stack pointer. 0 for every other one.
std::size_t LengthOfRemoteAccess(std::span<const std::uint8_t> code);

// Of the flags only those of arithmetic travel, either way.
RemoteAccess::State StateOf(const Registers& registers);
RemoteAccess::State WithSafeFlags(RemoteAccess::State state);
// Behind the instruction, which has left that state.
Registers AfterRemoteAccess(const Registers& before, const RemoteAccess::State& state,
                     std::size_t length);

}  // namespace ssi

#endif  // SSI_PROCESS_TRACING_REMOTE_ACCESS_H_
