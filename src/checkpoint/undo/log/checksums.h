// Checksums of a file's blocks. They show whether another program has edited
// the part of a large file that a rollback leaves in place, and whether a side
// file of the log is damaged.
#ifndef SSI_CHECKPOINT_UNDO_LOG_CHECKSUMS_H_
#define SSI_CHECKPOINT_UNDO_LOG_CHECKSUMS_H_

#include <string>

#include "checkpoint/undo.pb.h"
#include "checkpoint/undo/log/extents.h"

namespace ssi::undo {

// Covers the first `length` bytes if `budget` allows reading them, and
// otherwise evenly spaced samples. Has no sums if the file is unreadable.
Checksums ReadChecksums(const std::string& path, std::uint64_t length,
                        std::uint64_t& budget);

// Skips the blocks that overlap `ignored`, and a file that is unreadable.
bool MatchesChecksums(const std::string& path, const Checksums& checksums,
                      Extents ignored = {});

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_LOG_CHECKSUMS_H_
