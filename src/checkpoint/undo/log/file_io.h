// Reads and writes at an offset, and retries after short counts. `path` is for
// error messages.
#ifndef SSI_CHECKPOINT_UNDO_LOG_FILE_IO_H_
#define SSI_CHECKPOINT_UNDO_LOG_FILE_IO_H_

#include <string>
#include <string_view>

#include "base/result.h"
#include "base/unique_fd.h"
#include "checkpoint/undo/log/extents.h"

namespace ssi::undo {

// Returns fewer bytes only at the end of the file.
Result<std::string> ReadAt(const UniqueFd& file, const Extent& extent,
                           const std::string& path);
// Opens the file for this one read, and returns "" on any error.
std::string ReadPart(const std::string& path, const Extent& extent);

Status WriteAt(const UniqueFd& file, std::uint64_t offset,
               std::string_view data, const std::string& path);

// Blocks while the file server of `path` is read-only. A gap in the undo log
// cannot be recorded then, so the job must not go on.
void AwaitWritable(const std::string& path);

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_LOG_FILE_IO_H_
