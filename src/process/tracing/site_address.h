// Chooses the address of ssi's own pages in a program: the agent's site, and a
// guest's runtime pages and vdso.
#ifndef SSI_PROCESS_TRACING_SITE_ADDRESS_H_
#define SSI_PROCESS_TRACING_SITE_ADDRESS_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "process/memory/vmas.h"
#include "process/tracing/agent_site.h"

namespace ssi {

// Prefers the range just below position-independent executables. The kernel
// maps nothing there, and the sanitizers leave it to the program, whereas they
// reserve most other addresses, possibly only after a migration.
inline std::optional<std::uint64_t> FindSiteAddress(
    const std::vector<Vma>& vmas, std::uint64_t size) {
  constexpr std::uint64_t kPreferredFrom = 0x5500'0000'0000;
  constexpr std::uint64_t kPreferredLimit = 0x5555'0000'0000;
  const auto preferred = FindFree(vmas, size, kPreferredFrom, kPreferredLimit);
  return preferred ? preferred : FindFree(vmas, size, kSiteFrom, kSiteLimit);
}

}  // namespace ssi

#endif  // SSI_PROCESS_TRACING_SITE_ADDRESS_H_
