#include "checkpoint/objects/temporary_xattrs.h"

#include <sys/stat.h>

#include <filesystem>

#include "fs/shared/xattrs.h"
#include "process/procfs/proc_files.h"

namespace ssi::checkpoint {

namespace {

// Other types of file cannot have user attributes.
std::vector<std::string> FilesAndDirectoriesIn(const std::string& directory) {
  std::vector<std::string> paths;
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator at(
           directory,
           std::filesystem::directory_options::skip_permission_denied, error),
       end;
       !error && at != end; at.increment(error)) {
    if (!at->is_symlink(error) &&
        (at->is_regular_file(error) || at->is_directory(error))) {
      paths.push_back(at->path());
    }
  }
  return paths;
}

Status ReplaceEvenIfReadOnly(const std::string& path, const Xattrs& xattrs) {
  struct stat info {};
  if (ReadXattrs(path) == xattrs || ::stat(path.c_str(), &info) != 0) {
    return {};
  }
  ::chmod(path.c_str(), info.st_mode | S_IWUSR);
  Status replaced = ReplaceXattrs(path, xattrs);
  ::chmod(path.c_str(), info.st_mode);
  return replaced;
}

}  // namespace

void SaveTemporaryXattrs(const JobFds& fds, const std::string& directory,
                         KernelObjects& objects) {
  objects.set_xattrs_directory(directory);
  std::vector<std::string> paths = FilesAndDirectoriesIn(directory);
  for (const JobFd& fd : DistinctFds(fds, [](const OpenFile& file) {
         return S_ISREG(file.mode) && file.deleted;
       })) {
    paths.push_back(FdPath(fd.pid, fd.file.fd));
  }
  for (const std::string& path : paths) {
    FileXattrs file;
    for (const auto& [name, value] : ReadXattrs(path)) {
      FileXattrs::Xattr& xattr = *file.add_xattrs();
      xattr.set_name(name);
      xattr.set_value(value);
    }
    if (!file.xattrs().empty()) {
      file.set_path(path);
      *objects.add_xattrs() = std::move(file);
    }
  }
}

Status RestoreTemporaryXattrs(const KernelObjects& objects) {
  std::map<std::string, Xattrs> files;
  for (const std::string& path :
       FilesAndDirectoriesIn(objects.xattrs_directory())) {
    files.try_emplace(path);
  }
  for (const FileXattrs& file : objects.xattrs()) {
    for (const FileXattrs::Xattr& xattr : file.xattrs()) {
      files[file.path()][xattr.name()] = xattr.value();
    }
  }
  for (const auto& [path, xattrs] : files) {
    SSI_TRY(ReplaceEvenIfReadOnly(path, xattrs));
  }
  return {};
}

}  // namespace ssi::checkpoint
