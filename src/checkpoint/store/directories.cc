#include "checkpoint/store/directories.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>

#include "base/unique_fd.h"
#include "base/write_error.h"

namespace ssi::checkpoint {

namespace fs = std::filesystem;

Status SyncPath(const std::string& path) {
  SSI_ASSIGN(UniqueFd fd, Open(path, O_RDONLY));
  if (::fsync(fd.get()) != 0) {
    return FailErrno(errno, "sync {}", path);
  }
  return {};
}

Status FlushFile(int fd) {
  SSI_ASSIGN(UniqueFd copy, Duplicate(fd));
  return ::close(copy.Release()) == 0 || errno == EINTR
             ? Status()
             : FailToWrite(fd, errno);
}

Status SyncDirectories(const std::string& directory) {
  std::error_code error;
  for (fs::directory_iterator at(directory, error), end; !error && at != end;
       at.increment(error)) {
    if (at->is_directory(error) && !at->is_symlink(error)) {
      SSI_TRY(SyncDirectories(at->path()));
    }
  }
  return error ? FailErrno(error.value(), "{}", directory)
               : SyncPath(directory);
}

Result<std::vector<std::string>> NamesIn(const std::string& directory) {
  std::vector<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator at(directory, error), end;
       !error && at != end; at.increment(error)) {
    names.push_back(at->path().filename());
  }
  if (error) {
    return FailErrno(error.value(), "{}", directory);
  }
  return names;
}

Result<std::vector<std::string>> FilesBelow(const std::string& directory) {
  std::vector<std::string> files;
  std::error_code error;
  for (fs::recursive_directory_iterator at(directory, error), end;
       !error && at != end; at.increment(error)) {
    if (at->is_regular_file(error) && !at->is_symlink(error)) {
      files.push_back(at->path().lexically_relative(directory));
    }
  }
  if (error) {
    return FailErrno(error.value(), "{}", directory);
  }
  std::sort(files.begin(), files.end());
  return files;
}

bool IsPathBelow(std::string_view path) {
  if (path.empty() || path.find('\0') != path.npos) {
    return false;
  }
  for (std::size_t begin = 0; begin <= path.size();) {
    const std::size_t end = std::min(path.find('/', begin), path.size());
    const std::string_view part = path.substr(begin, end - begin);
    if (part.empty() || part == "." || part == "..") {
      return false;
    }
    begin = end + 1;
  }
  return true;
}

Status RemoveDirectory(const std::string& directory) {
  std::error_code error;
  fs::remove_all(directory, error);
  if (error == std::errc::permission_denied) {
    std::vector<fs::path> closed = {directory};
    for (std::size_t i = 0; i < closed.size(); ++i) {
      fs::permissions(closed[i], fs::perms::owner_all, fs::perm_options::add,
                      error);
      for (fs::directory_iterator at(closed[i], error), end;
           !error && at != end; at.increment(error)) {
        if (fs::is_directory(at->symlink_status(error))) {
          closed.push_back(at->path());
        }
      }
    }
    fs::remove_all(directory, error);
  }
  return error ? FailErrno(error.value(), "remove {}", directory) : Status();
}

}  // namespace ssi::checkpoint
