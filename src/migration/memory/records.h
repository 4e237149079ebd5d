// Type-length-value framing of the records on a bulk connection. Shared by the
// protocols of migration/image_stream.h, pre_copy.h and page_hashes.h.
#ifndef SSI_MIGRATION_MEMORY_RECORDS_H_
#define SSI_MIGRATION_MEMORY_RECORDS_H_

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <span>
#include <vector>

#include "base/result.h"
#include "migration/memory/page_reader.h"
#include "proto/bulk_stream.h"

namespace ssi::memory {

enum class RecordType : std::uint32_t {
  kImage = 1,
  kWanted = 2,
  kFile = 3,
  kPages = 4,
  kEnd = 5,
  kAck = 6,
  kStaging = 7,
  kStaged = 8,
  kRetained = 9,
  kPageHashes = 10,
  // These have the format of kPages, without contents:
  kZeros = 11,      // pages that were not sent because they are zero
  kUnmapped = 12,   // pages that no longer exist
  kPopulated = 13,  // all pages that a process has at the freeze
};

struct RecordHead {
  RecordType type{};
  std::uint32_t length = 0;
};

// Enough for an image of 130,000 mappings with the runs of their contents.
inline constexpr std::size_t kMaxImageSize = std::size_t{64} << 20;

template <typename T>
std::span<const std::byte> BytesOf(const T& value) {
  return std::as_bytes(std::span(&value, 1));
}

template <typename T>
std::vector<T> ArrayOf(std::span<const std::byte> bytes) {
  std::vector<T> all(bytes.size() / sizeof(T));
  std::ranges::copy(bytes.first(all.size() * sizeof(T)),
                    std::as_writable_bytes(std::span(all)).begin());
  return all;
}

// The payload is the concatenation of at most three `parts`.
Status WriteRecord(proto::BulkStream& stream, RecordType type,
                   std::initializer_list<std::span<const std::byte>> parts);
// `process` is the pid at home, or 0 in the image of a single process.
Status WritePages(proto::BulkStream& stream, HomePid process,
                  const PageBatch& batch);
// Writes as many records of `type` as the runs need, possibly none.
Status WriteRunRecords(proto::BulkStream& stream, RecordType type,
                       HomePid process, std::span<const MemoryRun> runs);

// `payload` points into the buffer passed to ReadRecord().
struct Record {
  RecordType type{};
  std::span<const std::byte> payload;
};
Result<Record> ReadRecord(proto::BulkStream& stream,
                          std::vector<std::byte>& buffer);

// A record of WritePages() or WriteRunRecords(). The addresses are not
// validated.
struct Pages : PageBatch {
  HomePid process{};
};
Result<Pages> ParsePagesRecord(const Record& record);

}  // namespace ssi::memory

#endif  // SSI_MIGRATION_MEMORY_RECORDS_H_
