// Finds stored pages by their contents. Pure; used by PageWriter.
#ifndef SSI_CHECKPOINT_PAGES_PAGE_INDEX_H_
#define SSI_CHECKPOINT_PAGES_PAGE_INDEX_H_

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

namespace ssi::checkpoint {

// XXH3, 128 bits. Pages with equal hashes count as equal.
struct PageHash {
  static PageHash Of(std::span<const std::byte> page);
  bool operator==(const PageHash&) const = default;

  std::uint64_t low = 0;
  std::uint64_t high = 0;
};

// Numbers the pages in the order of Add(). It shares a cgroup with the job, so
// it is an open-addressed table of under 1 % of the pages' size.
class PageIndex {
 public:
  void Reserve(std::size_t pages);
  std::uint32_t Add(const PageHash& hash);
  [[nodiscard]] std::optional<std::uint32_t> Find(const PageHash& hash) const;
  [[nodiscard]] std::span<const PageHash> hashes() const { return hashes_; }

 private:
  [[nodiscard]] std::size_t SlotOf(const PageHash& hash) const;
  void Grow(std::size_t pages);

  std::vector<PageHash> hashes_;
  std::vector<std::uint32_t> slots_ = {0};  // numbers plus 1; 0: empty
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PAGES_PAGE_INDEX_H_
