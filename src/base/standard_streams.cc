#include "base/standard_streams.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>

namespace ssi {

namespace {

std::array<bool, STDERR_FILENO + 1> was_closed{};

}  // namespace

void HoldClosedStreams() {
  for (;;) {
    int fd = ::open("/dev/null", O_RDWR | O_CLOEXEC);
    if (fd < 0) {
      fd = ::open("/", O_PATH | O_CLOEXEC);  // a root without /dev/null
    }
    if (fd < 0 || fd > STDERR_FILENO) {
      ::close(fd);
      return;
    }
    was_closed[static_cast<std::size_t>(fd)] = true;
  }
}

bool WasStreamOpen(int fd) {
  return !was_closed[static_cast<std::size_t>(fd)];
}

}  // namespace ssi
