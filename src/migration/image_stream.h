// Transfers a process image, with its pages and mapped files, over the bulk
// connection. The source and target endpoints (in deputy/ and remote/) call
// these blocking functions from their bulk threads.
//
//   sender                                   receiver
//     | kImage: wire::Image -------------------> |
//     | <------ kWanted: ids of mapped files     |   whose contents it lacks
//     | kFile: contents of one of them --------> |   repeated
//     | kPages: runs and their contents -------> |   repeated
//     | kEnd: checksum ------------------------> |
//     | <----------------- kAck: its checksum    |   everything is written
//
// Each record is a u32 type, a u32 length and that many bytes, little endian.
// Pre-copy records may precede the image (migration/memory/pre_copy.h).
#ifndef SSI_MIGRATION_IMAGE_STREAM_H_
#define SSI_MIGRATION_IMAGE_STREAM_H_

#include <cstdint>
#include <functional>
#include <span>
#include <variant>
#include <vector>

#include "base/result.h"
#include "migration/memory/pre_copy.h"
#include "migration/messages.h"
#include "process/image.h"
#include "proto/bulk_stream.h"

namespace ssi::migration {

// Tells the sender where to read the contents of a mapped file.
struct FileSource {
  std::uint32_t id = 0;
  int fd = -1;                    // read from here, or
  std::vector<MemoryRun> memory;  // from these mappings of the process,
  std::vector<std::uint64_t> at;  // which lie at these offsets of the file
  std::vector<MemoryRun> ranges;  // fd: which ranges are mapped
};

struct SendResult {
  Checksum checksum{};
  std::uint64_t bytes = 0;         // of pages and files
  std::uint64_t frozen_bytes = 0;  // those that were not pre-copied
};

// Returns the total size of the pages that the image announces.
std::uint64_t SizeOfPages(const CapturedProcess& captured);

// `fd` returns a local fd for a mapped file, or -1 if its contents must be read
// from the process's memory.
std::vector<FileSource> FileSourcesOf(
    const CapturedProcess& captured,
    const std::function<int(const MappedFile&)>& fd);

// Sends the image of the frozen process `from`. Returns kGone if the stream
// breaks or the process dies.
Result<SendResult> StreamImage(proto::BulkStream& stream,
                               const CapturedProcess& captured, HostPid from,
                               const std::vector<FileSource>& files,
                               memory::PreCopySender* pre_copy = nullptr);

// The receiver's first step: reads the image or the start of a pre-copy. The
// process is built between reading the image and ReadContents().
using FirstRecord = std::variant<CapturedProcess, memory::PreCopy>;
Result<FirstRecord> ReadFirstRecord(proto::BulkStream& stream);
// Follows a PreCopy: receives its pages (memory::ReadPreCopy), then the image.
Result<CapturedProcess> ReadPreCopiedImage(proto::BulkStream& stream,
                                           const StagingArea& staging,
                                           std::optional<HostPid> into,
                                           Staged& staged);

struct Destination {
  HostPid process{};
  bool discard_pages = false;  // read the pages but discard them
  // These pages may lie beyond the end of a truncated file. The kernel discards
  // such pages, even private copies, so failing to write them is not an error.
  std::vector<MemoryRun> maybe_truncated;
  std::vector<std::uint32_t> wanted;  // file ids
  StagingArea retained{};  // retained pages (migration/memory/page_hashes.h)
  // Writes bytes of a wanted file.
  std::function<Status(std::uint32_t id, std::uint64_t offset,
                       std::span<const std::byte>)>
      write_file;
};
// Receives all pages and file contents into the process. Pages outside
// `contents`, the runs that the image announced, are a protocol error. After a
// write error the rest is still read, so that the stream can carry another
// image later.
Result<SendResult> ReadContents(proto::BulkStream& stream,
                                const std::vector<MemoryRun>& contents,
                                const Destination& destination);

}  // namespace ssi::migration

#endif  // SSI_MIGRATION_IMAGE_STREAM_H_
