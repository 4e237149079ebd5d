// A guest's shared memory mappings. Finds out whether an address or a syscall's
// arguments refer to shared memory, and which node owns it
// (remote_job_memory.h). Used by AwayCalls and by Guest's SIGBUS handling.
#ifndef SSI_REMOTE_MEMORY_SHARED_MAPPINGS_H_
#define SSI_REMOTE_MEMORY_SHARED_MAPPINGS_H_

#include <cstdint>
#include <vector>

#include "fs/order/access_order.h"
#include "process/image.h"
#include "process/memory/shared_vmas.h"
#include "remote/memory/remote_job_memory.h"
#include "supervisor/notifications.h"

namespace ssi {

// The stand-in has the same mappings: new ones are created only at home, and
// none is moved here.
//
// Owner:   Guest.
// Threads: tracer thread only.
class SharedMappings {
 public:
  // Ordered from least to most restrictive for a syscall.
  enum class Bytes : std::uint8_t {
    kNotShared,
    kHere,
    kCoherent,  // mapped on both nodes, but futex waits are at home
    kAtHome,
    kMoving,
    kOnlyHome,  // for any owner: the syscall changes the mappings
  };
  struct Use {
    Bytes bytes = Bytes::kNotShared;
    RemoteJobMemory::Ownership* ownership = nullptr;
  };

  explicit SharedMappings(RemoteJobMemory& job_memory)
      : job_memory_(job_memory) {}
  Status Join(const ProcessImage& image, SharedMemoryUser& user);
  [[nodiscard]] RemoteJobMemory& job_memory() const { return job_memory_; }
  // Returns the fd to map for one of the image's files.
  [[nodiscard]] Result<UniqueFd> Open(const MappedFile& file) const;

  [[nodiscard]] bool Any() const { return !areas_.empty(); }
  [[nodiscard]] bool AnyInTransit() const;
  // Includes memory in transit.
  [[nodiscard]] bool AnyOwnedHere() const;
  // What the process can do through files that both nodes map.
  [[nodiscard]] AccessEffects CoherentEffects() const { return coherent_; }
  // See RemoteJobMemory::CountSlowedCalls.
  void CountSlowedCalls(int calls) const;
  // These two describe the mappings at the time of arrival.
  [[nodiscard]] std::vector<MemoryRun> Runs() const;
  [[nodiscard]] bool Had(std::uint64_t address) const {
    return Find(address) != nullptr;
  }
  // Checks the current mappings, since the program may have unmapped `address`.
  [[nodiscard]] Use At(HostPid thread, std::uint64_t address) const;
  // Returns the most restrictive use among the syscall's pointers.
  [[nodiscard]] Use UseBy(const Notification& call) const;
  // Whether the syscall maps a file read-only, and cannot put it where shared
  // memory was: that is recognized by its address. No other thread may run.
  [[nodiscard]] bool MapsFileElsewhere(const Notification& call) const;

 private:
  struct Area {
    MemoryRun run{};
    std::uint32_t file = 0;
    RemoteJobMemory::Ownership* ownership = nullptr;
  };
  [[nodiscard]] const Area* Find(std::uint64_t address) const;
  static void AddVector(HostPid thread, std::uint64_t at, std::uint64_t count,
                        std::vector<std::uint64_t>& pointers);
  static void AddMessages(const Notification& call,
                          std::vector<std::uint64_t>& pointers);

  RemoteJobMemory& job_memory_;
  std::vector<Area> areas_;
  AccessEffects coherent_;
  SharedVmas vmas_;
};

}  // namespace ssi

#endif  // SSI_REMOTE_MEMORY_SHARED_MAPPINGS_H_
