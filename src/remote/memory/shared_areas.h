#ifndef SSI_REMOTE_MEMORY_SHARED_AREAS_H_
#define SSI_REMOTE_MEMORY_SHARED_AREAS_H_

#include <cstdint>
#include <vector>

#include "process/image.h"
#include "remote/memory/remote_job_memory.h"
#include "supervisor/notifications.h"

namespace ssi {

// Which memory of a guest is shared with others, and where its bytes are. The
// stand-in has the same areas: more of them are only mapped at home, and none
// moves here.
//
// Owner:   the guest.
// Threads: the tracer's.
class SharedAreas {
 public:
  // The later, the more it stands in the way of a call.
  enum class Bytes : std::uint8_t {
    kNotShared,
    kHere,
    kOfBoth,  // but those who wait for a change, wait at home
    kAtHome,
    kMoving,
    kOnlyHome,  // wherever they are: the call changes what is mapped
  };
  struct Use {
    Bytes bytes = Bytes::kNotShared;
    RemoteJobMemory::Ownership* ownership = nullptr;
  };

  explicit SharedAreas(RemoteJobMemory& remote_job) : remote_job_(remote_job) {}
  Status Join(const ProcessImage& image, Sharer& user);
  [[nodiscard]] RemoteJobMemory& remote_job() const { return remote_job_; }
  // What is mapped for one of the image's files.
  [[nodiscard]] Result<UniqueFd> Open(const MappedFile& file) const;

  [[nodiscard]] bool Any() const { return !areas_.empty(); }
  [[nodiscard]] bool AnyMoves() const;
  // As it arrived.
  [[nodiscard]] std::vector<MemoryRun> Runs() const;
  [[nodiscard]] bool Had(std::uint64_t address) const {
    return Find(address) != nullptr;
  }
  // Still: the program may have unmapped it.
  [[nodiscard]] Use At(HostPid thread, std::uint64_t address) const;
  // Of all that it points to.
  [[nodiscard]] Use UseBy(const Notification& call) const;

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

  RemoteJobMemory& remote_job_;
  std::vector<Area> areas_;
  VmaFinder vmas_;
};

}  // namespace ssi

#endif  // SSI_REMOTE_MEMORY_SHARED_AREAS_H_
