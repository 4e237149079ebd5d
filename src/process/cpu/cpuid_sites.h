// Finds the CPUID instructions in x86-64 machine code, without symbols or
// unwind tables, for a node that patches them (remote/body/cpuid_patches.h).
#ifndef SSI_PROCESS_CPU_CPUID_SITES_H_
#define SSI_PROCESS_CPU_CPUID_SITES_H_

#include <cstddef>
#include <string_view>
#include <vector>

namespace ssi {

// Returns the offsets of the CPUID instructions. The bytes 0f a2 also occur
// inside other instructions and in constant data, where a patch would corrupt
// the program. So they count only if every decoding of the preceding bytes
// starts an instruction there, and the surrounding instructions look like
// ordinary integer code. Doubtful matches are skipped.
std::vector<std::size_t> FindCpuidSites(std::string_view code);

}  // namespace ssi

#endif  // SSI_PROCESS_CPU_CPUID_SITES_H_
