// Page deduplication for a process that returns home: pages that home has
// retained (migration/memory/retained_pages.h) are not sent again. Pre-copy and
// migration/image_stream.cc run this exchange before the reply to kStaging or
// kImage:
//
// 1. The receiver sends kRetained: a hash seed and the retained ranges.
// 2. The sender sends kPageHashes: addresses and hashes of pages.
// 3. The receiver copies the matching pages into place and replies with kAck:
//    one byte per page, 1 if it is not needed.
// 4. Steps 2 and 3 repeat until an empty kPageHashes.
//
// Comparing hashes (128-bit XXH3) avoids tracking the process's writes while it
// is remote, and copes with the kernel reclaiming retained pages silently.
#ifndef SSI_MIGRATION_MEMORY_PAGE_HASHES_H_
#define SSI_MIGRATION_MEMORY_PAGE_HASHES_H_

#include <atomic>
#include <span>
#include <vector>

#include "migration/memory/page_hash_table.h"
#include "migration/memory/staging_area.h"
#include "proto/bulk_stream.h"

namespace ssi::memory {

// Sender side, after a kRetained record with `payload`. Returns the subset of
// `pages` of process `from` that need not be sent. Setting `enough` stops it
// early. `matched` is replaced with the hashes of that subset.
Result<std::vector<MemoryRun>> SendPageHashes(
    proto::BulkStream& stream, std::span<const std::byte> payload, HostPid from,
    const std::vector<MemoryRun>& pages, const std::atomic<bool>& enough,
    PageHashTable* matched = nullptr);

// Receiver side; a no-op without retained pages. `retained` locates them in
// process `in`, and `targets` gives each page's destination in that process.
// Blocks.
Status MatchPageHashes(proto::BulkStream& stream, HostPid in,
                       const StagingArea& retained, const StagingArea& targets);

}  // namespace ssi::memory

#endif  // SSI_MIGRATION_MEMORY_PAGE_HASHES_H_
