// How bytes of a file of home come to where a process is that reads it or has
// mapped it: on a connection of their own, between two threads
// (away/page_source.h, home/page_giver.h). The answers come in the order of the
// questions; both are as they are in memory.
#ifndef SSI_FILES_FILE_BYTES_H_
#define SSI_FILES_FILE_BYTES_H_

#include <cstdint>

namespace ssi {

struct WantedBytes {
  static constexpr std::uint32_t kMost = 1 << 20;
  std::uint32_t file = 0;  // MappedFile::version or SharedFile::lent
  std::uint32_t size = 0;
  std::uint64_t offset = 0;
  // SEEK_DATA or SEEK_HOLE: no bytes, but where that is from the offset on.
  std::int64_t whence = 0;
};

// The bytes follow; fewer than wanted where the file ends.
struct GivenBytes {
  std::int64_t result = 0;  // their number, a position, or -errno
  // Not 0: the file is not what it was when it was lent.
  std::uint64_t has_changed = 0;
};

}  // namespace ssi

#endif  // SSI_FILES_FILE_BYTES_H_
