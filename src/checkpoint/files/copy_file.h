#ifndef SSI_CHECKPOINT_FILES_COPY_FILE_H_
#define SSI_CHECKPOINT_FILES_COPY_FILE_H_

#include <cstdint>
#include <string>

#include "base/result.h"

namespace ssi::checkpoint {

enum class CopyMethod : std::uint8_t {
  kShared,  // both have the same blocks until one of them is written to
  kCopied,
};

// Makes `to`, which must not be there, a copy of the regular file `from`, with
// its mode, times and holes. A copy that fails is removed. With kShared it
// fails, kUnsupported, where the blocks cannot be shared.
Result<CopyMethod> CopyFile(const std::string& from, const std::string& to,
                         CopyMethod at_most = CopyMethod::kCopied);

// The same into a file that is there, which stays the same file: programs that
// have it open see that it is (SQLite refuses to write where it is another
// one). After an error its contents are neither.
Status CopyOver(const std::string& from, const std::string& to);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_COPY_FILE_H_
