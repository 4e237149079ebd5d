// Decides whether a CPU would overflow the stack area in which glibc's dynamic
// linker saves the vector registers. Used when a guest is admitted and rebuilt,
// and when a checkpoint is restarted (checkpoint/restart/cpu_rules.cc).
//
// The linker sizes that area once, at program start, from CPUID leaf 0xd. On
// each lazy symbol binding, _dl_runtime_resolve then runs XSAVE or XSAVEC with
// a fixed mask, which stores whatever the current CPU has. After a migration or
// a restart on a CPU with more registers, the excess overwrites the stack. The
// linker is then patched (linker_save_mask.h).
#ifndef SSI_PROCESS_CPU_LINKER_SAVE_AREA_H_
#define SSI_PROCESS_CPU_LINKER_SAVE_AREA_H_

#include <cstdint>
#include <string>
#include <vector>

#include "process/cpu/cpu_table.h"

namespace ssi {

// Which CPU the CPUID instruction describes to the program on the target.
enum class CpuidShows : std::uint8_t { kOrigin, kTarget };

// The register sets of `target` ("AVX-512", "MPX") that cause an overflow in a
// program that started on `origin`. Empty if the program is safe there.
std::vector<std::string> OverflowingRegisters(const CpuTable& origin,
                                              const CpuTable& target,
                                              CpuidShows cpuid_shows);

}  // namespace ssi

#endif  // SSI_PROCESS_CPU_LINKER_SAVE_AREA_H_
