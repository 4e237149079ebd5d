// Saves which entries a half-read directory has yet to return. CRIU restores
// only its offset, which means another place once the directory is rebuilt:
// each file system has its own order (getdents(2)). Called by TakeCheckpoint
// and RestoreJob.
#ifndef SSI_CHECKPOINT_OBJECTS_DIRECTORY_LISTINGS_H_
#define SSI_CHECKPOINT_OBJECTS_DIRECTORY_LISTINGS_H_

#include <cerrno>
#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/manifest.h"

namespace ssi::checkpoint {

// The sys_errno of the error when a listing cannot go on.
inline constexpr int kListingHasOtherOrder = ESPIPE;

// POSIX leaves open whether a reader gets any other entry, which is newer.
struct ListingProgress {
  std::set<std::string> read;
  std::set<std::string> unread;
};

struct ListedEntry {
  std::string name;
  std::int64_t next = 0;  // the offset after it
};

// Returns an offset that has all read entries before it and all unread ones
// after it, if the order of `entries` allows one. Pure.
std::optional<std::int64_t> OffsetToGoOn(std::span<const ListedEntry> entries,
                                         const ListingProgress& progress);

// The processes are stopped. `images` is CRIU's image directory.
Status SaveListings(std::span<const HostPid> processes,
                    const std::string& images);

// Call after CRIU has restored the job. Reorders the job's private directories
// if need be, and fails if a listing would skip or repeat an entry.
Status RestoreListings(const Manifest& manifest, const std::string& images);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_OBJECTS_DIRECTORY_LISTINGS_H_
