// Tells that a guest's buffer is writable without reading /proc/PID/maps, on
// kernels that lack PROCMAP_QUERY (before Linux 6.11). Used by ProcessMemory.
//
// Whether memory is readable can be tested by reading it. So the cache need
// only know what is read-only, and the supervisor need only see the rare calls
// that make memory so. munmap, brk and the calls of malloc stay native.
#ifndef SSI_SUPERVISOR_PROTECTION_CACHE_H_
#define SSI_SUPERVISOR_PROTECTION_CACHE_H_

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "process/memory/vmas.h"
#include "supervisor/filter.h"
#include "supervisor/notifications.h"

namespace ssi::supervisor {

bool NeedsProtectionCache();

// Returns true for the otherwise local calls that make memory read-only.
bool MakesReadOnly(int nr, const CallArgs& args);
// Returns `rest`, extended to notify those calls unless they are injected.
FilterProgram NotifyOnReadOnly(RemoteAddr own_page, const FilterProgram& rest);

// Describes one address space. Does no I/O.
class ProtectionCache {
 public:
  // Returns false if only the mappings can tell.
  [[nodiscard]] bool IsWritableIfReadable(const MemoryRun& run) const;
  void Update(const std::vector<Vma>& vmas);
  void Invalidate() { is_valid_ = false; }

  // Call for each notification, before the kernel executes it. A change counts
  // as under way until the thread's next notification or OnCallEnded().
  void OnCall(const Notification& call);
  void OnCallEnded(HostPid thread);

 private:
  [[nodiscard]] bool MayBeReadOnly(const MemoryRun& run) const;

  bool is_valid_ = false;
  std::vector<MemoryRun> read_only_;
  std::vector<MemoryRun> writable_;  // as of Update()
  // The ranges that are becoming read-only; nullopt if the kernel chooses one.
  std::map<HostPid, std::optional<MemoryRun>> changes_;
};

}  // namespace ssi::supervisor

#endif  // SSI_SUPERVISOR_PROTECTION_CACHE_H_
