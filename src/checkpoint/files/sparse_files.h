// Helpers for files with large holes (lseek(2), SEEK_DATA), such as the 64 GB
// that LMDB reserves for a few rows. Used by the file scans, by packing.cc, and
// by the daemon when it replicates checkpoints.
#ifndef SSI_CHECKPOINT_FILES_SPARSE_FILES_H_
#define SSI_CHECKPOINT_FILES_SPARSE_FILES_H_

#include <cstdint>
#include <string>

#include "base/result.h"

namespace ssi::checkpoint {

// Returns the number of bytes in holes; `blocks` is st_blocks. Returns 0 if
// there are too few to matter: small files may be stored in their inodes.
std::uint64_t HolesOf(std::uint64_t size, std::uint64_t blocks);

// Where the next data at or after `offset` begins; the file's size if there is
// none.
std::uint64_t NextData(int fd, std::uint64_t offset);

// A hash of the first `size` bytes that does not read holes, and does not
// depend on which zeros are holes. Part of checkpoint format 3.
Result<std::string> HashOfSparseFile(int fd, std::uint64_t size);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_SPARSE_FILES_H_
