// Recognizes the /proc/PID files that describe a process's own memory. While it
// is remote, home detects access to them (deputy/calls/own_file_calls.h) and
// the guest supervisor serves it (remote/guest/own_file_access.h).
#ifndef SSI_PROCESS_PROCFS_OWN_FILE_H_
#define SSI_PROCESS_PROCFS_OWN_FILE_H_

#include <cstdint>
#include <string_view>

#include "base/ids.h"

namespace ssi {

enum class OwnFile : std::uint8_t {
  kNone,
  // Text with one or more lines per mapping.
  kMaps,
  kSmaps,
  kNumaMaps,
  // Text about the whole process.
  kSmapsRollup,
  kStatm,
  kStat,
  kStatus,
  // Raw bytes, accessed by offset.
  kMemory,
  kPagemap,
  kCommandLine,
  kEnvironment,
  kClearRefs,
};
inline constexpr std::uint8_t kOwnFileCount = 13;

// FindOwnFile classifies `path`, the target of a link in /proc/PID/fd, for
// process `pid`. `thread` is 13 for "/proc/12/task/13/maps" and 0 for
// "/proc/12/maps".
struct OwnFileName {
  OwnFile file = OwnFile::kNone;
  std::int32_t thread = 0;
};
OwnFileName FindOwnFile(std::string_view path, HostPid pid);

// Returns true if home's text is correct except for a few fields.
constexpr bool NeedsHomeText(OwnFile file) {
  return file == OwnFile::kStat || file == OwnFile::kStatus;
}

// Home's reply to a read or write of such a file, in its in-memory layout: it
// asks the remote node to perform the access. Home's own text follows if
// NeedsHomeText is true.
struct OwnFileRequest {
  OwnFile file = OwnFile::kNone;
  std::uint8_t moves = 0;  // the access advances the file position
  std::uint16_t zero = 0;
  std::int32_t thread = 0;
  std::int64_t position = 0;
};
static_assert(sizeof(OwnFileRequest) == 16);

}  // namespace ssi

#endif  // SSI_PROCESS_PROCFS_OWN_FILE_H_
