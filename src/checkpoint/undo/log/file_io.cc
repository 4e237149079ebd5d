#include "checkpoint/undo/log/file_io.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace ssi::undo {

Result<std::string> ReadAt(const UniqueFd& file, const Extent& extent,
                           const std::string& path) {
  std::string data(extent.length, '\0');
  for (std::size_t done = 0; done < data.size();) {
    const ssize_t size = ::pread(file.get(), &data[done], data.size() - done,
                                 static_cast<off_t>(extent.offset + done));
    if (size > 0) {
      done += static_cast<std::size_t>(size);
    } else if (size == 0) {
      data.resize(done);
    } else if (errno != EINTR) {
      return FailErrno(errno, "read {}", path);
    }
  }
  return data;
}

std::string ReadPart(const std::string& path, const Extent& extent) {
  const auto file = Open(path, O_RDONLY | O_NONBLOCK);
  return file ? ReadAt(*file, extent, path).value_or("") : "";
}

Status WriteAt(const UniqueFd& file, std::uint64_t offset,
               std::string_view data, const std::string& path) {
  for (std::size_t done = 0; done < data.size();) {
    const ssize_t size = ::pwrite(file.get(), &data[done], data.size() - done,
                                  static_cast<off_t>(offset + done));
    if (size >= 0) {
      done += static_cast<std::size_t>(size);
    } else if (errno != EINTR) {
      return FailErrno(errno, "write {}", path);
    }
  }
  return {};
}

void AwaitWritable(const std::string& path) {
  while (::utimensat(AT_FDCWD, path.c_str(), nullptr, 0) != 0 &&
         errno == EROFS) {
    ::sleep(1);
  }
}

}  // namespace ssi::undo
