#include "fs/shared/same_file.h"

#include <sys/stat.h>

#include <algorithm>

#include "base/files.h"
#include "base/this_machine.h"

namespace ssi {

namespace {

bool HasSameMetadata(const AskedFile& file, const FileStat& here) {
  return here.inode == file.inode() && here.size == file.size() &&
         here.modified_at == file.modified_at() &&
         here.changed_at == file.changed_at();
}

}  // namespace

bool HasMark(const FileQuestion& question, std::uint32_t file_system) {
  return std::any_of(question.marks().begin(), question.marks().end(),
                     [file_system](const auto& mark) {
                       return mark.file_system() == file_system;
                     });
}

bool IsSameFile(const FileQuestion& question, const AskedFile& file,
                const FileStat& here, const FoundMarks& marks,
                const MountedFileSystem& mounted) {
  const auto& file_system =
      question.file_systems(static_cast<int>(file.file_system()));
  if ((here.mode & S_IFMT) != (file.mode() & S_IFMT)) {
    return false;
  }
  if (!file.boot_id().empty()) {
    const bool is_same = file.boot_id() == BootId() &&
                         file.st_dev() == here.file_system &&
                         file.inode() == here.inode;
    if (is_same || !file.is_static()) {
      return is_same;
    }
  }
  if (!HasMark(question, file.file_system())) {
    return NamesServer(mounted.source) &&
           mounted.source == file_system.source() &&
           mounted.type == file_system.type() && HasSameMetadata(file, here);
  }
  // From the same directory, the same relative path leads to the same file.
  const std::size_t above = file.below_mark();
  if (above > 0 && above <= marks.size() && marks[above - 1] &&
      marks[above - 1]->mount == here.mount) {
    return true;
  }
  // Some file systems assign inode numbers separately on each node.
  if (here.inode != file.inode() || file_system.type().starts_with("fuse")) {
    return false;
  }
  for (std::size_t i = 0; i < marks.size(); ++i) {
    const auto& asked = question.marks(static_cast<int>(i));
    if (marks[i] && asked.file_system() == file.file_system() &&
        marks[i]->file_system == here.file_system &&
        marks[i]->inode == asked.inode()) {
      return true;
    }
  }
  return false;
}

SeenFile::State Judge(const AskedFile& file, const FileStat& here, bool same,
                      bool provable) {
  if ((here.mode & S_IFMT) != (file.mode() & S_IFMT)) {
    return SeenFile::OTHER;
  }
  if (same) {
    return SeenFile::AS_NEEDED;
  }
  switch (file.need()) {
    case AskedFile::THERE:
      return here.device == file.device() ? SeenFile::AS_NEEDED
                                          : SeenFile::OTHER;
    case AskedFile::CONTENTS:
      return S_ISREG(here.mode) && here.size == file.size() ? SeenFile::HASHED
                                                            : SeenFile::OTHER;
    default:
      break;
  }
  return !provable && here.inode == file.inode() ? SeenFile::UNPROVEN
                                                 : SeenFile::OTHER;
}

}  // namespace ssi
