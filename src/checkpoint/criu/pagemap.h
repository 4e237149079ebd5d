// Which pages criu has written of a process, and where: its pagemap-PID.img.
#ifndef SSI_CHECKPOINT_CRIU_PAGEMAP_H_
#define SSI_CHECKPOINT_CRIU_PAGEMAP_H_

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "process/memory/memory.h"

namespace ssi::checkpoint {

struct Pagemap {
  unsigned number = 0;          // of the file with their contents: pages-N.img
  std::vector<MemoryRun> runs;  // in the order of that file
};

// Pure. kUnsupported for what a criu that we know does not write.
Result<Pagemap> ParsePagemap(std::string_view image);
Result<Pagemap> ReadPagemap(const std::string& path);
// As criu reads it.
std::string FormatPagemap(const Pagemap& map);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_CRIU_PAGEMAP_H_
