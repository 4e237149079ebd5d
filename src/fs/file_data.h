// Wire format for fetching the contents of a cached or mapped home file. A
// thread on the remote node (away/file_data_client.h) sends requests to a
// thread at home (home/file_data_server.h) on a dedicated connection. Replies
// arrive in request order. Both are sent as raw structs.
#ifndef SSI_FS_FILE_DATA_H_
#define SSI_FS_FILE_DATA_H_

#include <cstdint>

namespace ssi {

struct FileDataRequest {
  static constexpr std::uint32_t kMaxSize = 1 << 20;
  std::uint32_t file = 0;  // MappedFile::version or SharedFile::version
  std::uint32_t size = 0;
  std::uint64_t offset = 0;
  // If SEEK_DATA or SEEK_HOLE, requests an lseek from `offset` instead of data.
  std::int64_t whence = 0;
};

// Reply header. The data follows, and is shorter than requested at end of file.
struct FileDataReply {
  // Byte count, file offset, or -errno. -EBADF: no process has the file open.
  std::int64_t result = 0;
  // Nonzero if the cached version must no longer be used.
  std::uint64_t has_changed = 0;
};

}  // namespace ssi

#endif  // SSI_FS_FILE_DATA_H_
