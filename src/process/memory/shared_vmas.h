// Tells whether an address lies in a shared mapping, without reading
// /proc/PID/maps each time on kernels that lack PROCMAP_QUERY.
#ifndef SSI_PROCESS_MEMORY_SHARED_VMAS_H_
#define SSI_PROCESS_MEMORY_SHARED_VMAS_H_

#include <cstdint>
#include <vector>

#include "process/memory/vmas.h"

namespace ssi {

// For one address space, whose shared files are not also mapped privately.
class SharedVmas {
 public:
  [[nodiscard]] bool Contains(HostPid thread, std::uint64_t address) const;

 private:
  VmaFinder finder_;
  mutable std::vector<Vma> last_seen_;
};

}  // namespace ssi

#endif  // SSI_PROCESS_MEMORY_SHARED_VMAS_H_
