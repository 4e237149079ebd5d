// Parses and writes CRIU's pagemap-PID.img, which lists the dumped pages of a
// process. SnapshotPages adds the pages that were hidden from CRIU, and
// MemoryRefill removes those that it installs itself.
#ifndef SSI_CHECKPOINT_CRIU_PAGEMAP_H_
#define SSI_CHECKPOINT_CRIU_PAGEMAP_H_

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "process/memory/memory.h"

namespace ssi::checkpoint {

struct Pagemap {
  unsigned number = 0;          // N of pages-N.img, which holds the contents
  std::vector<MemoryRun> runs;  // in the order of that file
};

// Pure. Fails with kUnsupported if the format is not recognized.
Result<Pagemap> ParsePagemap(std::string_view image);
Result<Pagemap> ReadPagemap(const std::string& path);
// Serializes `map` in CRIU's format.
std::string FormatPagemap(const Pagemap& map);
// Overwrites an existing file.
Status WritePagemap(const std::string& path, const Pagemap& map);
std::string NameOfPagesImage(std::uint64_t number);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_CRIU_PAGEMAP_H_
