// The registers that XSAVE knows, and where each CPU has them in memory: the
// same register can be at another place, or nowhere, on another node.
#ifndef SSI_PROCESS_CPU_EXTENDED_STATE_H_
#define SSI_PROCESS_CPU_EXTENDED_STATE_H_

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "base/result.h"
#include "process/cpu/cpu_table.h"

namespace ssi {

// A component of the standard format (Intel SDM volume 1, section 13.4).
struct StatePart {
  unsigned number = 0;  // its bit in XCR0
  std::uint32_t offset = 0;
  std::uint32_t size = 0;

  bool operator==(const StatePart&) const = default;
};

// Where a node has them. x87 and SSE are at the same place on all.
struct StateLayout {
  std::vector<StatePart> parts;

  // By leaf 0xd, of what the kernel has enabled.
  static StateLayout Of(const CpuTable& table);
  [[nodiscard]] const StatePart* Find(unsigned number) const;
  // Of an area with all of them, as NT_X86_XSTATE has it.
  [[nodiscard]] std::size_t Size() const;
  // XCR0.
  [[nodiscard]] std::uint64_t Features() const;

  bool operator==(const StateLayout&) const = default;
};

// An area of NT_X86_XSTATE, from one node to another. The kernel takes it only
// in exactly its own layout. kUnsupported, with the name of the registers,
// where some hold values that the other node has no place for.
Result<std::vector<std::byte>> ConvertState(std::span<const std::byte> area,
                                            const StateLayout& from,
                                            const StateLayout& to);

// What the kernel writes into the area of a signal frame, at kFrameBytes
// (struct _fpx_sw_bytes, uapi/asm/sigcontext.h).
struct FrameBytes {
  std::uint32_t magic = 0;
  std::uint32_t extended_size = 0;  // the room that the area has, and kMagicEnd
  std::uint64_t features = 0;
  std::uint32_t size = 0;  // of the area; kMagicEnd follows
  std::uint32_t padding[7] = {};
};
static_assert(sizeof(FrameBytes) == 48);
constexpr std::size_t kFrameBytes = 464;
constexpr std::uint32_t kMagicBegin = 0x46505853;  // FP_XSTATE_MAGIC1
constexpr std::uint32_t kMagicEnd = 0x46505845;    // FP_XSTATE_MAGIC2
constexpr std::size_t kLeastState = 576;           // x87, SSE and the header
constexpr std::size_t kMostState = 16384;

// Whether `area` begins with the area of a signal frame, all of which is in it.
bool IsFrameState(std::span<const std::byte> area);

// The same for the area of a signal frame, in its place on the stack. Left in
// another layout, rt_sigreturn would take what is there for other registers, or
// forget all but x87 and SSE, without any error (arch/x86/kernel/fpu/signal.c).
// Its room does not grow: kUnsupported too where that is too small for what is
// in use.
Status ConvertFrameState(std::span<std::byte> area, const StateLayout& from,
                         const StateLayout& to);

}  // namespace ssi

#endif  // SSI_PROCESS_CPU_EXTENDED_STATE_H_
