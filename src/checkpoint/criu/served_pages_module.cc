#include "checkpoint/criu/served_pages_module.h"

#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>

#include <climits>

#include "checkpoint/criu/page_request.h"

namespace ssi::checkpoint {

namespace {

// Found early, since CRIU may overwrite its environment with a process title.
sockaddr_un server{};
socklen_t server_size = 0;

[[gnu::constructor]] void FindPageServer() {
  const char* name = getenv(kPageServerVariable);
  const size_t length = name == nullptr ? 0 : strlen(name);
  if (length > 0 && length < sizeof server.sun_path) {
    server.sun_family = AF_UNIX;
    memcpy(&server.sun_path[1], name, length);
    server_size = static_cast<socklen_t>(sizeof server.sun_family + 1 + length);
  }
}

// Returns N if `fd` refers to pages-N.img, and 0 if it need not be served.
std::uint64_t ServedImageOf(int fd) {
  constexpr char kPrefix[] = "/pages-";
  if (server_size == 0) {
    return 0;
  }
  char link[32];
  (void)snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  char path[PATH_MAX];
  path[std::max<ssize_t>(readlink(link, path, sizeof path - 1), 0)] = '\0';
  const char* name = strrchr(path, '/');
  if (name == nullptr || strncmp(name, kPrefix, strlen(kPrefix)) != 0) {
    return 0;
  }
  char* end = nullptr;
  const std::uint64_t number = strtoull(name + strlen(kPrefix), &end, 10);
  return strcmp(end, ".img") == 0 ? number : 0;
}

// Returns the number of bytes, which is 0 after an error.
size_t Fetch(const PageRequest& request, void* buffer) {
  const int link = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  int status = 0;
  do {
    status =
        connect(link, reinterpret_cast<const sockaddr*>(&server), server_size);
  } while (status != 0 && errno == EINTR);
  size_t size = 0;
  bool is_open =
      status == 0 && send(link, &request, sizeof request, MSG_NOSIGNAL) > 0;
  while (is_open && size < request.size) {
    const ssize_t count =
        recv(link, static_cast<char*>(buffer) + size, request.size - size, 0);
    is_open = count > 0 || (count < 0 && errno == EINTR);
    size += static_cast<size_t>(std::max<ssize_t>(count, 0));
  }
  close(link);
  return size;
}

// CRIU reads a child's pages one by one, to compare them with its parent's.
PageRequest buffered{};
std::array<char, size_t{128} << 10> ahead;

size_t FetchBuffered(const PageRequest& request, void* buffer) {
  if (request.size >= ahead.size()) {
    return Fetch(request, buffer);
  }
  if (request.image != buffered.image ||
      request.offset - buffered.offset >= buffered.size) {
    buffered = {request.image, request.offset, ahead.size()};
    buffered.size = Fetch(buffered, ahead.data());
  }
  const size_t skipped = request.offset - buffered.offset;
  const size_t size = std::min(request.size, buffered.size - skipped);
  memcpy(buffer, ahead.data() + skipped, size);
  return size;
}

}  // namespace

ssize_t ReadServedOrReal(int fd, void* buffer, size_t size, off64_t offset) {
  const std::uint64_t image = size == 0 ? 0 : ServedImageOf(fd);
  if (image == 0) {
    return syscall(SYS_pread64, fd, buffer, size, offset);
  }
  const size_t count =
      FetchBuffered({image, static_cast<std::uint64_t>(offset), size}, buffer);
  errno = EIO;
  return count == 0 ? -1 : static_cast<ssize_t>(count);
}

// NOLINTNEXTLINE(*-inconsistent-declaration-parameter-name)
extern "C" [[gnu::visibility("default")]] ssize_t preadv64(int fd,
                                                           const iovec* parts,
                                                           int count,
                                                           off64_t offset) {
  return count > 0 && ServedImageOf(fd) != 0
             ? ReadServedOrReal(fd, parts->iov_base, parts->iov_len, offset)
             : syscall(SYS_preadv, fd, parts, count, offset, 0);
}

}  // namespace ssi::checkpoint
