// Ownership protocol for shared memory. The contents of a shared object reside
// on one *owner node*: home, or the remote job that holds all its users. Spoken
// between deputy/shared_memory_owners.h and remote/memory/remote_job_memory.h:
//
//   remote job                            home
//     | kWants, kNeeds ---------------------> |  finds the object's users
//     | <----------------------------- kStays |  or:
//     | <------------------------------ kGoes |
//     |   (the users are stopped)             |
//     | kMore ------------------------------> |
//     | <------------------- kBytes..., kUpTo |  repeated until kAll
//     |   (the users resume)                  |
//     | <----------------------------- kComes |  a user is about to leave
//     |   (the users are stopped; the contents are transferred back)
//     | <----------------------------- kStays |
//     |   (the users resume)                  |
//
// kGone ends the exchange at any point: the remote job has no user left, or no
// room. The remote job may itself send kComes, to have the object recalled.
#ifndef SSI_MIGRATION_MEMORY_OWNERSHIP_H_
#define SSI_MIGRATION_MEMORY_OWNERSHIP_H_

#include <compare>
#include <cstdint>
#include <functional>
#include <span>
#include <string_view>

#include "base/result.h"
#include "process/memory/vmas.h"

namespace ssi::migration {

// Identifies the object behind a shared mapping, as in /proc/PID/maps at home.
struct SharedObject {
  enum class Kind : std::uint64_t {
    kOther,  // a file
    // Only this kind migrates with its users, because only fork(2) passes it
    // on. Other memory can be reached at any time: by path, by id, or through
    // an fd queued in a socket.
    kAnonymous,
    kSystemV,  // `inode` is its id
  };
  static SharedObject Of(std::uint64_t device, std::uint64_t inode,
                         std::string_view name);
  static SharedObject Of(const Vma& vma);

  Kind kind = Kind::kOther;
  std::uint64_t device = 0;
  std::uint64_t inode = 0;
  auto operator<=>(const SharedObject&) const = default;
};

// Header of the payload of a kOwnership frame, in its in-memory layout. The
// frame's id is the remote job's id for the shared object.
struct OwnershipMessage {
  enum class Kind : std::uint64_t {
    kWants,
    kNeeds,  // a thread is blocked, and returns home on kStays
    kGone,
    kStays,
    kGoes,  // up to `offset`
    kComes,
    kMore,   // from `offset` on
    kBytes,  // the contents at `offset` follow
    kUpTo,   // unsent ranges below `offset` are already correct
    kAll,    // like kUpTo, and `offset` is the end
  };
  // Maximum number of bytes per kMore.
  static constexpr std::uint64_t kMaxBatchBytes = 1 << 20;

  Kind kind{};
  std::uint64_t offset = 0;
  SharedObject object{};  // kWants, kNeeds
};

using SendOwnership =
    std::function<void(std::uint64_t ownership, const OwnershipMessage& word,
                       std::span<const std::byte> bytes)>;
// Parses the header and removes it from `payload`, leaving the contents.
Result<OwnershipMessage> ParseOwnershipMessage(
    std::span<const std::byte>& payload);

// Returns the size limit for migrating a shared object. Reading an object
// allocates all its pages, even those never used.
std::uint64_t MaxMigratableSharedSize();

}  // namespace ssi::migration

#endif  // SSI_MIGRATION_MEMORY_OWNERSHIP_H_
