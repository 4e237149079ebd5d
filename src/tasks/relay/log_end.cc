#include "tasks/relay/log_end.h"

#include <algorithm>

#include "checkpoint/undo/log/file_info.h"
#include "checkpoint/undo/log/file_io.h"

namespace ssi {

LogEnd EndOfLog(const std::string& path) {
  const auto info = undo::ReadInfo(path);
  const std::uint64_t size = info ? info->size() : 0;
  const std::uint64_t length = std::min<std::uint64_t>(size, 1024);
  const std::string tail =
      length == 0 ? "" : undo::ReadPart(path, {size - length, length});
  const std::string line = tail.substr(tail.rfind('\n') + 1);
  // A CR at the very end may be half of a DOS line break.
  return line.empty()                        ? LogEnd::kBetweenLines
         : line.find('\r') < line.size() - 1 ? LogEnd::kInProgressBar
                                             : LogEnd::kInLine;
}

}  // namespace ssi
