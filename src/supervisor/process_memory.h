#ifndef SSI_SUPERVISOR_PROCESS_MEMORY_H_
#define SSI_SUPERVISOR_PROCESS_MEMORY_H_

#include "base/ids.h"
#include "process/memory/vmas.h"
#include "supervisor/guest_memory.h"

namespace ssi {

// A guest's memory through process_vm_readv(2) and _writev(2): with the
// protection that the guest itself has.
class ProcessMemory final : public supervisor::GuestMemory {
 public:
  explicit ProcessMemory(HostPid pid) : pid_(pid) {}
  std::size_t Read(RemoteAddr from, std::span<std::byte> into) override;
  std::size_t Write(RemoteAddr to, std::span<const std::byte> data) override;
  std::size_t Writable(RemoteAddr at, std::size_t length) override;
  // What Writable does before Linux 6.11, which has PROCMAP_QUERY.
  [[nodiscard]] std::size_t WritableWithoutQuery(RemoteAddr at,
                                                 std::size_t length) const;

 private:
  // Whether there is something at `at` now, or was.
  [[nodiscard]] bool GrowStack(RemoteAddr at) const;

  HostPid pid_;
  VmaFinder vmas_;
};

}  // namespace ssi

#endif  // SSI_SUPERVISOR_PROCESS_MEMORY_H_
