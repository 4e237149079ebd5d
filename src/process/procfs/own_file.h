// The files of /proc in which a process finds its own memory. While it is away
// they are answered where it computes.
#ifndef SSI_PROCESS_PROCFS_OWN_FILE_H_
#define SSI_PROCESS_PROCFS_OWN_FILE_H_

#include <cstdint>
#include <string_view>

#include "base/ids.h"

namespace ssi {

enum class OwnFile : std::uint8_t {
  kNone,
  // Text of one or more lines for each area.
  kMaps,
  kSmaps,
  kNumaMaps,
  // Text about all of it.
  kSmapsRollup,
  kStatm,
  kStat,
  kStatus,
  // Bytes at positions.
  kMemory,
  kPagemap,
  kCommandLine,
  kEnvironment,
  kClearRefs,
};
inline constexpr std::uint8_t kOwnFileCount = 13;

// What `path` is, as a link in /proc/PID/fd shows it, to the process `pid`:
// "/proc/12/maps", "/proc/12/task/13/maps". `thread`: 13, or 0.
struct OwnFileName {
  OwnFile file = OwnFile::kNone;
  std::int32_t thread = 0;
};
OwnFileName FindOwnFile(std::string_view path, HostPid pid);

// Home's numbers and words are right in these, but for some of them.
constexpr bool IsPartlyOfHome(OwnFile file) {
  return file == OwnFile::kStat || file == OwnFile::kStatus;
}

// Home's answer to a read or write of such a file: that it is made where the
// process computes, as it is in memory. Behind it is home's own text, where it
// IsPartlyOfHome.
struct AskedOwnFile {
  OwnFile file = OwnFile::kNone;
  std::uint8_t moves = 0;  // the descriptor's position, by what is done
  std::uint16_t zero = 0;
  std::int32_t thread = 0;
  std::int64_t position = 0;
};
static_assert(sizeof(AskedOwnFile) == 16);

}  // namespace ssi

#endif  // SSI_PROCESS_PROCFS_OWN_FILE_H_
