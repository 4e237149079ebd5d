// Staging area for the pre-copied pages of a whole job, held in this process's
// anonymous memory until the job's processes exist. Used by MemoryReceiver.
#ifndef SSI_MIGRATION_MEMORY_MEMORY_STORE_H_
#define SSI_MIGRATION_MEMORY_MEMORY_STORE_H_

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <vector>

#include "base/result.h"
#include "process/kernel.h"
#include "process/memory/memory.h"

namespace ssi::memory {

// Dense chunks use huge pages, which the new process can reuse as soon as they
// are freed here. Files on a tmpfs are no alternative: copying from them took
// ten times as long, and a private file mapping is not anonymous memory (pages
// dropped with madvise(2) would reappear, and it could not grow).
//
// Owner:   MemoryReceiver.
// Threads: one at a time.
// Errors:  kDenied above the limit.
class MemoryStore {
 public:
  static constexpr std::uint64_t kChunk = std::uint64_t{2} << 20;
  using Flags = std::bitset<kChunk / kPageSize>;
  struct Chunk {
    std::byte* data = nullptr;  // null if no page has contents
    bool huge = false;
    Flags there;  // pages received
    Flags zeros;  // received zero pages; not in `data`
    Flags used;   // pages of `data` ever written
  };

  // `limit`: bytes.
  explicit MemoryStore(std::uint64_t limit) : limit_(limit) {}
  ~MemoryStore();
  MemoryStore(const MemoryStore&) = delete;
  MemoryStore& operator=(const MemoryStore&) = delete;
  MemoryStore(MemoryStore&&) = delete;
  MemoryStore& operator=(MemoryStore&&) = delete;

  // Returns the buffer for incoming pages. Here and in AddZeros, `run` must lie
  // within one chunk. It may be part of a run of `whole` bytes.
  Result<std::span<std::byte>> Add(std::int32_t process, const MemoryRun& run,
                                   std::uint64_t whole = 0);
  Status AddZeros(std::int32_t process, const MemoryRun& run);
  void Forget(std::int32_t process, const MemoryRun& run);

  [[nodiscard]] bool Has(std::int32_t process, const MemoryRun& run) const;
  // Returns the chunk that contains `address`, or null if none was received.
  [[nodiscard]] const Chunk* Find(std::int32_t process,
                                  std::uint64_t address) const;
  // Frees the chunk's memory. The chunk must not be used afterwards.
  static void FreeChunk(const Chunk& chunk);

 private:
  using Chunks = std::map<std::uint64_t, Chunk>;  // by address

  Chunk& ChunkFor(std::int32_t process, std::uint64_t address);
  Status AllocateChunk(Chunk& chunk, bool huge);
  [[nodiscard]] Status CheckLimit() const;

  std::uint64_t limit_;
  std::uint64_t used_ = 0;
  std::map<std::int32_t, Chunks> processes_;
  std::vector<std::span<std::byte>> blocks_;  // all memory that was mapped
  // Free lists of chunk buffers: [0] huge pages, [1] small pages.
  std::vector<std::byte*> free_[2];
};

}  // namespace ssi::memory

#endif  // SSI_MIGRATION_MEMORY_MEMORY_STORE_H_
