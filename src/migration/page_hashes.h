// Pages that home still has (process/memory/retained_pages.h) are not sent back. Before it
// answers kStaging or kImage, such a receiver says so:
//
//   sender                                   receiver
//     | <-------- kLeft: a seed, and which areas |
//     | kOffer: pages, with their hashes ------> |   any number; the same ones
//     | <------- kGot: a byte each, 1: not needed|   it copies into their place
//     | kOffer: none --------------------------> |
//
// By hashes (XXH3, 128 bits), so that nothing has to watch the process while it
// is away, nor the kernel, which takes left pages without a word.
#ifndef SSI_MIGRATION_PAGE_HASHES_H_
#define SSI_MIGRATION_PAGE_HASHES_H_

#include <atomic>
#include <span>
#include <vector>

#include "process/memory/staging_area.h"
#include "proto/bulk_stream.h"

namespace ssi::migration {

// The sender's part, after kLeft with `payload`: those of `pages` of the
// process `from` that need not be sent. With `enough` it ends early.
Result<std::vector<MemoryRun>> OfferPages(proto::BulkStream& stream,
                                          std::span<const std::byte> payload,
                                          HostPid from,
                                          const std::vector<MemoryRun>& pages,
                                          const std::atomic<bool>& enough);

// The receiver's; nothing without left pages. They are in the process `in`, and
// `places` says where there each page may be put. Blocks.
Status TakeOffers(proto::BulkStream& stream, HostPid in, const StagingArea& left,
                  const StagingArea& places);

}  // namespace ssi::migration

#endif  // SSI_MIGRATION_PAGE_HASHES_H_
