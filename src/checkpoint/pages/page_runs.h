// Which stored pages make up a file, and its form in a PageMap. Pure; used by
// PageWriter, PageReader and the plan of a restore.
#ifndef SSI_CHECKPOINT_PAGES_PAGE_RUNS_H_
#define SSI_CHECKPOINT_PAGES_PAGE_RUNS_H_

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// From page `at` on, the file has `count` stored pages, from number `first` on.
struct PageRun {
  [[nodiscard]] std::uint64_t end() const { return at + count; }
  bool operator==(const PageRun&) const = default;

  std::uint64_t at = 0;
  std::uint32_t first = 0;
  std::uint32_t count = 0;
};
// Sorted by `at`. The pages between them are zero.
using PageRuns = std::vector<PageRun>;

void AppendPageRun(const PageRun& run, PageRuns& runs);
// Returns the parts within the pages [begin, end).
PageRuns ClipPageRuns(const PageRuns& runs, std::uint64_t begin,
                      std::uint64_t end);
// Returns at how many positions both have the same stored page.
std::uint64_t CountEqualPages(const PageRuns& one, const PageRuns& other);

void EncodePageRuns(const PageRuns& runs, PageMap::File& file);
// Returns nullopt unless they fit a file of `length` pages, and `stored` pages.
std::optional<PageRuns> DecodePageRuns(const PageMap::File& file,
                                       std::uint64_t length,
                                       std::uint64_t stored);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PAGES_PAGE_RUNS_H_
