// CPUID emulation for a traced guest, so that it sees home's CPU. Uses CPUID
// faulting (ARCH_SET_CPUID in arch_prctl(2)) where available, and patched
// instructions otherwise. Used by remote/body; the daemon probes for support.
#ifndef SSI_PROCESS_CPU_CPUID_TRAP_H_
#define SSI_PROCESS_CPU_CPUID_TRAP_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/result.h"
#include "process/cpu/cpu_table.h"
#include "process/tracing/injector.h"
#include "process/tracing/tracee.h"

namespace ssi {

// After arch_prctl(ARCH_SET_CPUID, 0), CPUID raises SIGSEGV in that thread and
// in all threads and processes that it creates (Linux 4.12; Intel since Ivy
// Bridge; AMD since Zen 5 with Linux 6.17; few virtual machines).
//
// Owner:   the tracer of the program.
// Threads: tracer thread only.
class CpuidTrap {
 public:
  using Code = std::array<std::byte, 2>;
  static constexpr Code kCpuid = {std::byte{0x0f}, std::byte{0xa2}};
  // Without CPUID faulting, the first byte is replaced by HLT
  // (remote/body/cpuid_patches.h).
  static constexpr Code kPatched = {std::byte{0xf4}, std::byte{0xa2}};
  static constexpr std::uint64_t kArchSetCpuid = 0x1012;

  // Returns true if CPUID faulting works, by trying it in the calling thread.
  // SSI_PROBE=-cpuid turns it off.
  static bool Works();

  explicit CpuidTrap(CpuTable table, Code code = kCpuid)
      : table_(std::move(table)), code_(code) {}
  // Returns the trap for a guest whose home has the CPU `home`, or nullopt if
  // this node's CPU has no extra features to hide.
  static std::optional<CpuidTrap> For(const CpuTable& home);

  [[nodiscard]] bool NeedsPatches() const { return code_ == kPatched; }

  // Enables CPUID faulting in the thread of `injector`; its children inherit
  // it.
  Status Arm(Injector& injector) const;

  // Call in a signal-delivery-stop for SIGSEGV. If CPUID caused it, emulates
  // the instruction and returns true; the caller must then suppress the signal.
  [[nodiscard]] Result<bool> Answer(const Tracee& tracee) const;

 private:
  CpuTable table_;
  Code code_;
};

}  // namespace ssi

#endif  // SSI_PROCESS_CPU_CPUID_TRAP_H_
