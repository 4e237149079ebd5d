// Asks the NFS client what it knows about a file (nfs(5), "Attribute caching").
// The client keeps a file's pages for as long as its attributes stay the same,
// and HomeCache lets other nodes do likewise.
#ifndef SSI_FS_CACHE_NFS_ATTRIBUTES_H_
#define SSI_FS_CACHE_NFS_ATTRIBUTES_H_

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/clock.h"
#include "base/unique_fd.h"
#include "fs/shared/file_hash.h"

namespace ssi {

// `sync` is one of the AT_STATX_* flags of statx(2).
std::optional<FileIdentity> StatIdentity(const UniqueFd& file, int sync);

// Whether pages read anew from the server would be those of `identity`. Waits
// for the server. False for a file that has changed in the last minute.
bool IsUnchangedOnServer(const UniqueFd& file, const FileIdentity& identity);

// What has become of the pages that the client had for `identity`. Waits for
// the server only if this node has modified some.
enum class ClientPages : std::uint8_t { kKept, kDropped, kChanged };
ClientPages PagesOnClient(const UniqueFd& file, const FileIdentity& identity);

// The shortest time for which a mount with these options trusts attributes.
Nanos AttributeLifetime(std::string_view options);

// How long from `now` a file could change again without a new `ctime`.
Nanos TimeToSettle(Nanos ctime, Nanos now);

}  // namespace ssi

#endif  // SSI_FS_CACHE_NFS_ATTRIBUTES_H_
