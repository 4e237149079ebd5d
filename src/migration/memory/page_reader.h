// Reads the pages of another process in batches for sending, using
// process_vm_readv(2). Used by the senders of images, pre-copy rounds, shared
// memory and whole jobs.
#ifndef SSI_MIGRATION_MEMORY_PAGE_READER_H_
#define SSI_MIGRATION_MEMORY_PAGE_READER_H_

#include <cstddef>
#include <optional>
#include <span>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "process/memory/memory.h"
#include "process/memory/vmas.h"

namespace ssi {

// Runs of memory and their concatenated contents.
struct PageBatch {
  std::vector<MemoryRun> runs;
  std::span<const std::byte> data;  // valid until the next call of Next
};

// Skips zero pages outside file mappings, because the receiver's memory is
// already zero there.
//
// Threads: any single thread; the process must stay stopped (or parked in its
//          agent).
class PageReader {
 public:
  // process_vm_readv is fastest at 256 KiB to 1 MiB; the smaller one
  // stays in the cache for the checksum and the encryption.
  static constexpr std::size_t kBatchSize = std::size_t{256} << 10;

  // Pages without PROT_READ are read through /proc/PID/mem.
  PageReader(HostPid pid, const CapturedMemory& memory);
  // Returns the next batch, or nullopt at the end.
  Result<std::optional<PageBatch>> Next();
  [[nodiscard]] std::uint64_t bytes_read() const { return bytes_read_; }

 private:
  // Takes runs of `pending` up to kBatchSize into wanted_.
  void Gather(std::vector<MemoryRun>& pending, std::size_t& at);
  void DropZeroPages();
  [[nodiscard]] bool IsOverFile(std::uint64_t address) const;

  HostPid pid_;
  std::vector<MemoryRun> readable_;
  std::vector<MemoryRun> unreadable_;
  std::vector<MemoryRun> over_files_;
  std::size_t next_readable_ = 0;
  std::size_t next_unreadable_ = 0;
  std::vector<std::byte> buffer_;
  std::vector<MemoryRun> wanted_;
  std::vector<MemoryRun> kept_;
  std::size_t kept_bytes_ = 0;
  std::uint64_t bytes_read_ = 0;
};

// Finds the unreadable and the file-backed parts of the sorted `contents`.
CapturedMemory ClassifyContents(const std::vector<Vma>& vmas,
                                std::vector<MemoryRun> contents);

// Returns true if all bytes are zero.
bool IsZero(std::span<const std::byte> data);

}  // namespace ssi

#endif  // SSI_MIGRATION_MEMORY_PAGE_READER_H_
