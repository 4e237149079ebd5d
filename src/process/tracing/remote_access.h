// Remote access to shared memory whose contents are at home: the faulting
// instruction of a remote thread is sent there with its registers, and the
// agent executes it. Has the x86-64 decoder and the wire format. Used by
// remote/calls/forwarder.h and deputy/calls/remote_access_job.h.
#ifndef SSI_PROCESS_TRACING_REMOTE_ACCESS_H_
#define SSI_PROCESS_TRACING_REMOTE_ACCESS_H_

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "process/tracing/registers.h"

namespace ssi {

// The start of a kRemoteAccess frame, in its in-memory layout. The reply starts
// with the new State. In both, the operands of RemoteInstruction::Kind follow.
struct RemoteAccess {
  // In the order in which the agent loads them (agent_code.S).
  struct State {
    // Indices into `general`.
    static constexpr std::size_t kRcx = 1;
    static constexpr std::size_t kRsi = 5;
    static constexpr std::size_t kRdi = 6;
    std::uint64_t flags = 0;
    std::array<std::uint64_t, 15> general{};  // all but rsp
  };
  State state;
  std::array<std::uint8_t, 16> code{};  // the instruction, then any bytes
};
static_assert(sizeof(RemoteAccess) == 144);

struct RemoteInstruction {
  enum class Kind : std::uint8_t {
    kGeneral,  // uses general registers only
    kVector,   // VectorRegisters travel in both directions
    kFill,     // rep stos
    // rep movs between private and shared memory. The request has the bytes of
    // a private source; otherwise the reply has those for the destination.
    kCopy,
  };
  std::size_t length = 0;
  Kind kind = Kind::kGeneral;
  std::size_t element = 0;  // kFill, kCopy: bytes for each repetition
};

// Returns nullopt unless the instruction can be executed remotely: it is a
// string instruction, or has one memory operand and does not use rsp, x87 or
// MMX registers.
std::optional<RemoteInstruction> DecodeRemoteAccess(
    std::span<const std::uint8_t> code);

// Returns how many bytes a string instruction has yet to store, or 0 if they
// are too many for a remote access.
std::size_t StringSize(const RemoteInstruction& instruction,
                       const RemoteAccess::State& state);

// A thread that uses less CPU time than this for each remote access mostly
// waits for home.
inline constexpr std::chrono::microseconds kRemoteAccessCost{100};

// Only the arithmetic flags are transferred, in both directions.
RemoteAccess::State StateOf(const Registers& registers);
RemoteAccess::State WithSafeFlags(RemoteAccess::State state);
// Returns `before` with `state` applied and rip advanced past the instruction.
Registers AfterRemoteAccess(const Registers& before,
                            const RemoteAccess::State& state,
                            std::size_t length);

}  // namespace ssi

#endif  // SSI_PROCESS_TRACING_REMOTE_ACCESS_H_
