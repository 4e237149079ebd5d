#include "base/write_error.h"

#include <cerrno>
#include <filesystem>
#include <system_error>

#include <fmt/format.h>

namespace ssi {

std::unexpected<Error> FailToWrite(int fd, int error) {
  if (error == ENOSPC || error == EDQUOT) {
    std::error_code unknown;
    const auto path = std::filesystem::read_symlink(
        fmt::format("/proc/self/fd/{}", fd), unknown);
    if (!unknown) {
      return FailErrno(error, "write {}", path.string());
    }
  }
  return FailErrno(error, "write");
}

}  // namespace ssi
