#ifndef SSI_CHECKPOINT_MEMORY_MEMORY_STORE_H_
#define SSI_CHECKPOINT_MEMORY_MEMORY_STORE_H_

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <vector>

#include "base/result.h"
#include "process/kernel.h"
#include "process/memory/memory.h"

namespace ssi::checkpoint {

// Pages of a process that is not here yet, in this process's own memory: in
// huge pages where they come densely, which the new process can use at once
// when they are given back here. (Files on tmpfs took ten times as long to copy
// from; mapped privately they are no memory without a file: what a program
// drops with madvise(2) would be there again, and could not grow.)
//
// Owner:   who receives the memory of a job.
// Threads: one at a time.
// Errors:  kDenied beyond the limit.
class MemoryStore {
 public:
  static constexpr std::uint64_t kChunk = std::uint64_t{2} << 20;
  using Flags = std::bitset<kChunk / kPageSize>;
  struct Chunk {
    std::byte* data = nullptr;  // of all its pages; null: none has contents
    bool huge = false;
    Flags there;  // what has come
    Flags zeros;  // and of that, what is zero: not in `data`
    Flags used;   // of `data`, ever
  };

  // `limit`: bytes.
  explicit MemoryStore(std::uint64_t limit) : limit_(limit) {}
  ~MemoryStore();
  MemoryStore(const MemoryStore&) = delete;
  MemoryStore& operator=(const MemoryStore&) = delete;
  MemoryStore(MemoryStore&&) = delete;
  MemoryStore& operator=(MemoryStore&&) = delete;

  // Room for pages that come now. Of one chunk, as all that is added.
  Result<std::span<std::byte>> Add(std::int32_t process, const MemoryRun& run);
  Status AddZeros(std::int32_t process, const MemoryRun& run);
  void Forget(std::int32_t process, const MemoryRun& run);

  [[nodiscard]] bool Has(std::int32_t process, const MemoryRun& run) const;
  // The chunk of an address; null where nothing has come of it.
  [[nodiscard]] const Chunk* Find(std::int32_t process,
                                  std::uint64_t address) const;
  // Its memory is free for others; it is not to be used any more.
  static void GiveBack(const Chunk& chunk);

 private:
  using Chunks = std::map<std::uint64_t, Chunk>;  // by address

  Chunk& ChunkFor(std::int32_t process, std::uint64_t address);
  Status MakeRoom(Chunk& chunk, bool huge);
  [[nodiscard]] Status CheckLimit() const;

  std::uint64_t limit_;
  std::uint64_t used_ = 0;
  std::map<std::int32_t, Chunks> processes_;
  std::vector<std::span<std::byte>> blocks_;  // all memory that was mapped
  // Of huge and of small pages: room for chunks that nobody uses.
  std::vector<std::byte*> free_[2];
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_MEMORY_MEMORY_STORE_H_
