#ifndef SSI_REMOTE_CALLS_HOME_MEMORY_H_
#define SSI_REMOTE_CALLS_HOME_MEMORY_H_

#include <cstdint>
#include <vector>

#include "process/image.h"
#include "supervisor/notifications.h"

namespace ssi {

// Which memory of a guest is shared with others. Its bytes are at home, where
// the stand-in keeps it mapped; here an empty file is, so that each use is a
// SIGBUS (guest/guest_touches.cc). More of it is only mapped at home.
//
// Owner:   the guest.
// Threads: the tracer's.
class HomeMemory {
 public:
  HomeMemory() = default;
  explicit HomeMemory(const ProcessImage& image);

  [[nodiscard]] bool Any() const { return !areas_.empty(); }
  // As it arrived.
  [[nodiscard]] const std::vector<MemoryRun>& areas() const { return areas_; }
  [[nodiscard]] bool Had(std::uint64_t address) const;
  // Still: the program may have unmapped it.
  [[nodiscard]] bool Has(HostPid thread, std::uint64_t address) const;
  // Whether only home's kernel can make it, with the process there: it points
  // into such memory, or maps more.
  [[nodiscard]] bool IsNeededBy(const Notification& call) const;

 private:
  [[nodiscard]] bool IsInVector(HostPid thread, std::uint64_t at,
                                std::uint64_t count) const;
  [[nodiscard]] bool IsInMessages(const Notification& call) const;

  std::vector<MemoryRun> areas_;
  VmaFinder vmas_;
};

}  // namespace ssi

#endif  // SSI_REMOTE_CALLS_HOME_MEMORY_H_
