// Where ssi has CRIU map its parasite, the code that it runs in a process to
// save it, so that a seccomp filter can tell its calls from the program's.
#ifndef SSI_PROCESS_TRACING_PARASITE_ADDRESS_H_
#define SSI_PROCESS_TRACING_PARASITE_ADDRESS_H_

#include <cstdint>

namespace ssi {

// Far from where loaders put code, and from AddressSanitizer's areas.
inline constexpr std::uint64_t kParasiteAddress = 0x4400'0000'0000;

}  // namespace ssi

#endif  // SSI_PROCESS_TRACING_PARASITE_ADDRESS_H_
