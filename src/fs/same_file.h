// Whether what this node finds under a name is the file that another one asks
// for. Decisions alone; answer_question.h looks.
#ifndef SSI_FS_SAME_FILE_H_
#define SSI_FS_SAME_FILE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "fs/file_question.pb.h"
#include "fs/look_at_file.h"
#include "fs/mounts.h"

namespace ssi {

// True for the folder itself and all below it.
bool IsInOrBelow(const std::string& path, const std::string& directory);
// "/a/b" of "/a/b/c", "/" of "/a".
std::string DirectoryOf(const std::string& path);

// Of the running kernel; empty if it cannot be read.
std::string BootId();

// What this node finds under the names of a question's marks, where that has
// the right contents.
using FoundMarks = std::vector<std::optional<FileLook>>;

bool HasMark(const FileQuestion& question, std::uint32_t file_system);

// `here`: what has the name of `file`, one of the question's; `mounted`: the
// file system that it is on here.
//
// Marks prove it. Equal inodes and times do not: copied machines have them on
// disks that are not the same. Only where a file system has no mark do they
// count, if its source is a server that both nodes name.
bool IsSameFile(const FileQuestion& question, const AskedFile& file,
                const FileLook& here, const FoundMarks& marks,
                const MountedFileSystem& mounted);

// What can be said without reading the file: HASHED where its contents decide.
SeenFile::State Judge(const AskedFile& file, const FileLook& here, bool same,
                      bool provable);

}  // namespace ssi

#endif  // SSI_FS_SAME_FILE_H_
