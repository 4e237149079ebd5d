// The files of a checkpoint: packed when it is written, checked and unpacked
// when it is used.
#ifndef SSI_CHECKPOINT_STORE_PACKING_H_
#define SSI_CHECKPOINT_STORE_PACKING_H_

#include <string>
#include <string_view>

#include "base/result.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// Null where the checkpoint has no file of this path.
const StoredFile* FindStored(const Manifest& manifest, std::string_view path);

// Where a stored file lies below its checkpoint.
std::string NameOf(const StoredFile& file);

// The end of the names of packed files.
inline constexpr std::string_view kPackedEnd = ".zst";

// Replaces the file `path` below `directory` by what is kept of it, synced to the
// disk. Reads all of it, so not while a job waits. An image of criu that was
// packed as it was written has the name of a packed one already, and stays.
Result<StoredFile> Pack(const std::string& directory, const std::string& path,
                        StoredFile::Packing packing);

// The hash of the first `size` bytes of a file, as StoredFile has it.
Result<std::string> HashAsStored(int fd, std::uint64_t size,
                                 StoredFile::Packing packing);

// Fails with kInvalid where the file is not there any more as it was written.
Status Check(const std::string& directory, const StoredFile& file);

// Checks it and writes what it was before packing to `to`, a new file.
Status Unpack(const std::string& directory, const StoredFile& file,
              const std::string& to);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_STORE_PACKING_H_
