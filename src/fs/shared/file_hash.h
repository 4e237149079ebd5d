// File identity from fstat(2) and SHA-256 of file contents (OpenSSL). Used by
// HashCache, HomeCache and checkpoints to detect changed or identical files.
#ifndef SSI_FS_SHARED_FILE_HASH_H_
#define SSI_FS_SHARED_FILE_HASH_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>

#include "base/result.h"

namespace ssi {

// Identifies a file's contents on one node, provided its timestamps are honest.
struct FileIdentity {
  std::uint64_t device = 0;
  std::uint64_t inode = 0;
  std::uint64_t size = 0;
  std::int64_t mtime_ns = 0;
  std::int64_t ctime_ns = 0;
  auto operator<=>(const FileIdentity&) const = default;
};
// `fd` must be a regular file; fails with kInvalid otherwise.
Result<FileIdentity> IdentifyFile(int fd);

constexpr std::size_t kSha256Size = 32;
// Returns the SHA-256 of the first `size` bytes of a file. Blocks in pread.
Result<std::string> Sha256OfFile(int fd, std::uint64_t size);
std::string Sha256Of(const void* data, std::size_t size);

}  // namespace ssi

#endif  // SSI_FS_SHARED_FILE_HASH_H_
