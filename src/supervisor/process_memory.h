// GuestMemory for a real process, using process_vm_readv(2) and
// process_vm_writev(2). Used by the guest supervisor for a guest's call
// arguments, and at home for a stand-in's interrupted calls.
#ifndef SSI_SUPERVISOR_PROCESS_MEMORY_H_
#define SSI_SUPERVISOR_PROCESS_MEMORY_H_

#include <memory>
#include <optional>

#include "base/ids.h"
#include "process/memory/vmas.h"
#include "supervisor/guest_memory.h"
#include "supervisor/protection_cache.h"

namespace ssi {

// Accesses respect the process's own page protections.
class ProcessMemory final : public supervisor::GuestMemory {
 public:
  // Borrows `cache`, which takes the place of PROCMAP_QUERY.
  explicit ProcessMemory(HostPid pid,
                         supervisor::ProtectionCache* cache = nullptr)
      : pid_(pid), cache_(cache) {}
  std::size_t Read(RemoteAddr from, std::span<std::byte> into) override;
  std::size_t Write(RemoteAddr to, std::span<const std::byte> data) override;
  std::size_t Writable(RemoteAddr at, std::size_t length) override;
  // Fallback for Writable() before Linux 6.11, which added PROCMAP_QUERY.
  [[nodiscard]] std::size_t WritableWithoutQuery(RemoteAddr at,
                                                 std::size_t length) const;

 private:
  const VmaFinder& Finder();
  // Grows the stack down to `at` if possible. Returns whether `at` is mapped.
  [[nodiscard]] bool GrowStack(RemoteAddr at) const;

  HostPid pid_;
  supervisor::ProtectionCache* cache_;
  std::shared_ptr<std::optional<VmaFinder>> vmas_ =
      std::make_shared<std::optional<VmaFinder>>();
};

}  // namespace ssi

#endif  // SSI_SUPERVISOR_PROCESS_MEMORY_H_
