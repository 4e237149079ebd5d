// Converts XSAVE areas between CPUs: a state component may be at another offset
// on another node, or missing. Handles both ptrace's NT_X86_XSTATE and the area
// in a signal frame. Used by foreign_state.h and linker_save_area.cc.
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

// A node's XSAVE layout. x87 and SSE are at the same offsets on all CPUs.
struct XsaveLayout {
  std::vector<StatePart> parts;

  // Reads the components that the kernel has enabled from CPUID leaf 0xd.
  static XsaveLayout Of(const CpuTable& table);
  [[nodiscard]] const StatePart* Find(unsigned number) const;
  // Returns the size of an NT_X86_XSTATE area with all components.
  [[nodiscard]] std::size_t Size() const;
  // XCR0.
  [[nodiscard]] std::uint64_t Features() const;

  bool operator==(const XsaveLayout&) const = default;
};

// Converts an NT_X86_XSTATE area to another layout; the kernel only accepts
// exactly its own. Returns kUnsupported, naming the registers, if a component
// is in use that `to` lacks.
Result<std::vector<std::byte>> ConvertState(std::span<const std::byte> area,
                                            const XsaveLayout& from,
                                            const XsaveLayout& to);

// The metadata that the kernel writes at offset kFpxSwBytesOffset of a signal
// frame's XSAVE area (struct _fpx_sw_bytes, uapi/asm/sigcontext.h).
struct FpxSwBytes {
  std::uint32_t magic = 0;
  std::uint32_t extended_size = 0;  // allocated size, including kMagicEnd
  std::uint64_t features = 0;
  std::uint32_t size = 0;  // of the area; kMagicEnd follows
  std::uint32_t padding[7] = {};
};
static_assert(sizeof(FpxSwBytes) == 48);
constexpr std::size_t kFpxSwBytesOffset = 464;
constexpr std::uint32_t kMagicBegin = 0x46505853;  // FP_XSTATE_MAGIC1
constexpr std::uint32_t kMagicEnd = 0x46505845;    // FP_XSTATE_MAGIC2
constexpr std::size_t kMinXsaveSize = 576;         // x87, SSE and the header
constexpr std::size_t kMaxXsaveSize = 16384;

// Returns true if `area` starts with the complete XSAVE area of a signal frame.
bool IsFrameState(std::span<const std::byte> area);

// Converts the XSAVE area of a signal frame in place. Given a foreign layout,
// rt_sigreturn would silently load the wrong registers, or drop all but x87 and
// SSE (arch/x86/kernel/fpu/signal.c). The area cannot grow, so this also
// returns kUnsupported if the components in use do not fit.
Status ConvertFrameState(std::span<std::byte> area, const XsaveLayout& from,
                         const XsaveLayout& to);

}  // namespace ssi

#endif  // SSI_PROCESS_CPU_EXTENDED_STATE_H_
