// The bytes of shared memory are in one place, its *seat*: at home, or in the
// camp where all its users are. What home (deputy/shared_memory_owners.h) and a camp
// (remote/memory/remote_job_memory.h) say to each other for that:
//
//   camp                                  home
//     | kWants, kNeeds ---------------------> |  looks who uses it
//     | <----------------------------- kStays |  or:
//     | <------------------------------ kGoes |
//     |   (its users stand still)             |
//     | kMore ------------------------------> |
//     | <------------------- kBytes..., kUpTo |  again and again, until kAll
//     |   (they go on)                        |
//     | <----------------------------- kComes |  one of them is to leave
//     |   (they stand still; the bytes go the other way)
//     | <----------------------------- kStays |
//     |   (they go on)                        |
//
// kGone ends all that at any time: the camp has no user any more, or no room.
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

// What is mapped shared, as /proc/PID/maps shows it at home.
struct SharedObject {
  enum class Kind : std::uint64_t {
    kOther,  // a file
    // Only this kind follows its users, because only fork(2) passes it on.
    // Other memory can be reached at any time: by a name, by an id, or by a
    // descriptor that waits in a socket.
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

// How the payload of a kOwnership frame begins, as it is in memory. The frame's id
// is the camp's number for the seat.
struct OwnershipMessage {
  enum class Kind : std::uint64_t {
    kWants,
    kNeeds,  // a thread waits, and comes home if they stay
    kGone,
    kStays,
    kGoes,  // up to `offset`
    kComes,
    kMore,   // from `offset` on
    kBytes,  // they follow, for `offset`
    kUpTo,   // what has not come before `offset` is as the receiver has it
    kAll,    // the same, and `offset` is the end
  };
  // Of bytes, for one kMore.
  static constexpr std::uint64_t kMost = 1 << 20;

  Kind kind{};
  std::uint64_t offset = 0;
  SharedObject object{};  // kWants, kNeeds
};

using SendOwnership = std::function<void(std::uint64_t ownership, const OwnershipMessage& word,
                                   std::span<const std::byte> bytes)>;
// Leaves the bytes in `payload`.
Result<OwnershipMessage> OnOwnershipMessage(std::span<const std::byte>& payload);

// To read the bytes makes all their pages, also those that were never used.
std::uint64_t LargestToFollow();

}  // namespace ssi::migration

#endif  // SSI_MIGRATION_MEMORY_OWNERSHIP_H_
