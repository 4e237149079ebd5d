// Compresses (zstd) and checksums (SHA-256) the files of a checkpoint, and
// verifies and decompresses them. Used by Draft, Store, restart and rollback,
// and by the daemon's replica store.
#ifndef SSI_CHECKPOINT_STORE_PACKING_H_
#define SSI_CHECKPOINT_STORE_PACKING_H_

#include <string>
#include <string_view>

#include "base/result.h"
#include "base/unique_fd.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// Returns null if the checkpoint has no file with this path.
const StoredFile* FindStored(const Manifest& manifest, std::string_view path);

// Returns the on-disk path of `file`, relative to its checkpoint.
std::string NameOf(const StoredFile& file);

// Returns the errors that a file server has reported at close(2), where CRIU
// ignores them.
Status CheckWrittenByCriu(const std::string& path);

// Replaces `path` under `directory` with its stored form and syncs it. Reads
// the whole file, so avoid calling it while a job is stopped.
Result<StoredFile> Pack(const std::string& directory, const std::string& path,
                        StoredFile::Packing packing);

// Hashes the first `size` bytes of a file as for StoredFile::sha256.
Result<std::string> HashAsStored(int fd, std::uint64_t size,
                                 StoredFile::Packing packing);

// Verifies the checksum of a file that is not PAGED. Fails with kInvalid if it
// does not match.
Status Check(const std::string& directory, const StoredFile& file);

// Returns an open file with the original contents of a small file.
Result<UniqueFd> UnpackToMemory(const std::string& directory,
                                const StoredFile& file);

// Verifies the file and writes its original contents to the new file `to`.
Status Unpack(const std::string& directory, const StoredFile& file,
              const std::string& to);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_STORE_PACKING_H_
