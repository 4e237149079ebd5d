// Persistent cache of file SHA-256 hashes, keyed by FileIdentity and stored in
// a file that all ssi processes of one node and user share. The supervisors,
// file inquiries and checkpoints use it to recognize identical files.
#ifndef SSI_FS_SHARED_HASH_CACHE_H_
#define SSI_FS_SHARED_HASH_CACHE_H_

#include <map>
#include <string>

#include "base/result.h"
#include "base/unique_fd.h"
#include "fs/shared/file_hash.h"

namespace ssi {

// The file is a sequence of fixed-size records, each appended by a single
// write: FileIdentity (40 bytes), SHA-256 (32), and an XXH64 of both (8) to
// detect a torn write. It is truncated once it has grown past kMaxRecords.
//
// Owner:   each supervisor has its own view of the file.
// Threads: one.
// Errors:  an unusable file is not an error; hashes are then recomputed.
class HashCache {
 public:
  static constexpr std::size_t kMaxRecords = 1 << 16;

  // `path` is in the node's runtime directory.
  explicit HashCache(const std::string& path);

  // Returns the hash of an open regular file, computing it if necessary. Fails
  // with kUnsupported if the file is larger than `limit`.
  Result<std::string> HashOf(int fd, std::uint64_t limit);

 private:
  void Load();
  void Append(const FileIdentity& identity, const std::string& hash);

  UniqueFd file_;
  std::uint64_t loaded_ = 0;  // bytes of the file that are in known_
  std::map<FileIdentity, std::string> known_;
};

}  // namespace ssi

#endif  // SSI_FS_SHARED_HASH_CACHE_H_
