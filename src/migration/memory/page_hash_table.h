// Remembers a hash (128-bit XXH3) of each page that pre-copy has sent, to find
// the changed pages where the kernel cannot report them exactly. Takes 0.4 % of
// the memory that it describes.
#ifndef SSI_MIGRATION_MEMORY_PAGE_HASH_TABLE_H_
#define SSI_MIGRATION_MEMORY_PAGE_HASH_TABLE_H_

#include <array>
#include <cstdint>
#include <map>
#include <span>
#include <vector>

#include "base/ids.h"
#include "migration/memory/page_reader.h"

namespace ssi::memory {

struct PageHash {
  std::uint64_t address = 0;
  std::uint64_t low = 0;
  std::uint64_t high = 0;
  bool operator==(const PageHash&) const = default;
};
PageHash HashPage(std::uint64_t address, std::span<const std::byte> page,
                  std::uint64_t seed);

class PageHashTable {
 public:
  explicit PageHashTable(std::uint64_t seed) : seed_(seed) {}

  void Add(const PageHash& hash);  // made with this table's seed
  void Add(const PageBatch& batch);
  void AddZeros(const std::vector<MemoryRun>& runs);
  void Remove(const std::vector<MemoryRun>& runs);

  // Returns the pages of `runs` that differ in process `pid`, cannot be read
  // there, or are not in the table.
  [[nodiscard]] std::vector<MemoryRun> Changed(
      HostPid pid, const std::vector<MemoryRun>& runs) const;

 private:
  using Hash = std::array<std::uint64_t, 2>;  // zero if absent
  static constexpr std::uint64_t kPagesPerBlock = 32;

  [[nodiscard]] Hash Find(std::uint64_t address) const;

  std::uint64_t seed_;
  std::map<std::uint64_t, std::array<Hash, kPagesPerBlock>> blocks_;
};

}  // namespace ssi::memory

#endif  // SSI_MIGRATION_MEMORY_PAGE_HASH_TABLE_H_
