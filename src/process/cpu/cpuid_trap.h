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

// The CPUID instruction of a traced program, answered from another CPU's table.
//
// A thread that has called arch_prctl(ARCH_SET_CPUID, 0), and every thread and
// process that it makes, gets a SIGSEGV instead of an answer (Linux 4.12; Intel
// since Ivy Bridge; AMD since Zen 5 with Linux 6.17; few virtual machines).
//
// Owner:   whoever traces the program.
// Threads: the tracer's.
class CpuidTrap {
 public:
  using Code = std::array<std::byte, 2>;
  static constexpr Code kCpuid = {std::byte{0x0f}, std::byte{0xa2}};
  // Elsewhere its first byte is replaced by HLT (remote/body/cpuid_patches.h).
  static constexpr Code kPatched = {std::byte{0xf4}, std::byte{0xa2}};
  static constexpr std::uint64_t kArchSetCpuid = 0x1012;

  // Whether it works here, found by trying it in the calling thread.
  // SSI_PROBE=-cpuid turns it off.
  static bool Works();

  explicit CpuidTrap(CpuTable table, Code code = kCpuid)
      : table_(std::move(table)), code_(code) {}
  // For a guest whose home has the CPU `home`: nothing where this node's can do
  // no more, for then the program may see it.
  static std::optional<CpuidTrap> For(const CpuTable& home);

  [[nodiscard]] bool NeedsPatches() const { return code_ == kPatched; }

  // Makes it so in the thread that `injector` has, and in all that it makes.
  Status Arm(Injector& injector) const;

  // In the delivery stop of a SIGSEGV: whether it is one of these. Then the
  // thread has its answer and is behind the instruction, and the signal must
  // not be delivered.
  [[nodiscard]] Result<bool> Answer(const Tracee& tracee) const;

 private:
  CpuTable table_;
  Code code_;
};

}  // namespace ssi

#endif  // SSI_PROCESS_CPU_CPUID_TRAP_H_
