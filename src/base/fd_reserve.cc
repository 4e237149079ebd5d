#include "base/fd_reserve.h"

#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>

namespace ssi {

namespace {

constexpr int kNone = -1;

// Two for the event loop, which may read a /proc file while it lists a
// directory, and two for a second thread.
std::array<std::atomic<int>, 4> reserve = {kNone, kNone, kNone, kNone};
std::atomic<bool> keeps = false;

// Reopens the reserved fds that were released, as far as the limit allows.
void Refill() {
  for (auto& place : reserve) {
    if (place.load() != kNone) {
      continue;
    }
    int fd = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
    int none = kNone;
    if (fd >= 0 && !place.compare_exchange_strong(none, fd)) {
      ::close(fd);
    }
    if (fd < 0) {
      return;
    }
  }
}

bool ReleaseSpareFd() {
  for (auto& place : reserve) {
    int fd = place.exchange(kNone);
    if (fd != kNone) {
      ::close(fd);
      return true;
    }
  }
  return false;
}

}  // namespace

void RaiseFileLimit() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) == 0) {
    limit.rlim_cur = limit.rlim_max;
    ::setrlimit(RLIMIT_NOFILE, &limit);
  }
}

// Counts from the top, where the free fds are. The lowest free fd is no
// indicator: it may be the only hole in a full table.
Status CheckDescriptorHeadroom() {
  constexpr rlim_t kHeadroom = 64;
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  rlim_t missing = std::clamp(limit.rlim_cur / 4, kHeadroom / 4, kHeadroom);
  for (auto fd = static_cast<int>(limit.rlim_cur); fd > 0 && missing > 0;) {
    missing -= ::fcntl(--fd, F_GETFD) < 0 ? 1U : 0U;
  }
  if (missing == 0) {
    return {};
  }
  return Fail(ErrorCode::kRetry,
              "ssirun is near its limit of {} open files (ulimit -Hn)",
              limit.rlim_cur);
}

void ReserveSpareFds() {
  keeps = true;
  Refill();
}

Result<UniqueFd> AcquireShortLivedFd(
    const std::function<Result<UniqueFd>()>& take) {
  if (keeps) {
    Refill();
  }
  for (;;) {
    auto fd = take();
    bool full = !fd && (fd.error().sys_errno == EMFILE ||
                        fd.error().sys_errno == ENFILE);
    if (!full || !ReleaseSpareFd()) {
      return fd;
    }
  }
}

Result<UniqueFd> OpenShortLived(const std::string& path, int flags) {
  return AcquireShortLivedFd([&path, flags] { return Open(path, flags); });
}

}  // namespace ssi
