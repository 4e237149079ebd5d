// Decides whether a local file is the one that another node's query describes.
// answer_question.h inspects the files and passes in the results.
#ifndef SSI_FS_SHARED_SAME_FILE_H_
#define SSI_FS_SHARED_SAME_FILE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/mounts.h"
#include "fs/shared/file_question.pb.h"
#include "fs/shared/file_stat.h"

namespace ssi {

// For each marker of a query, its local metadata if it has the right contents.
using FoundMarks = std::vector<std::optional<FileStat>>;

bool HasMark(const FileQuestion& question, std::uint32_t file_system);

// `file` is an entry of the query, `here` is the local file at its path, and
// `mounted` is the local file's file system.
//
// Markers prove identity. Equal inodes and timestamps do not, since cloned
// machines have them on different disks. They count only for a file system
// without a marker that both nodes mount from the same server.
bool IsSameFile(const FileQuestion& question, const AskedFile& file,
                const FileStat& here, const FoundMarks& marks,
                const MountedFileSystem& mounted);

// Classifies a file without reading it. Returns HASHED if its contents decide.
SeenFile::State Judge(const AskedFile& file, const FileStat& here, bool same,
                      bool provable);

}  // namespace ssi

#endif  // SSI_FS_SHARED_SAME_FILE_H_
