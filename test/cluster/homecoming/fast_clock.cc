// Replaces the C library's clock functions at link time. Monotonic clocks are
// advanced by the seconds (an int64_t) in the file that FAST_CLOCK_FILE names.
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <atomic>
#include <cstdint>
#include <cstdlib>

namespace {

const std::atomic<std::int64_t>* Ahead() {
  static const auto* const kAhead = [] {
    const char* name = std::getenv("FAST_CLOCK_FILE");
    int file = name == nullptr ? -1 : ::open(name, O_RDONLY | O_CLOEXEC);
    void* at =
        ::mmap(nullptr, sizeof(std::int64_t), PROT_READ, MAP_SHARED, file, 0);
    ::close(file);
    return at == MAP_FAILED ? nullptr
                            : static_cast<const std::atomic<std::int64_t>*>(at);
  }();
  return kAhead;
}

}  // namespace

// NOLINTNEXTLINE: the C library has reserved names for its parameters
extern "C" int clock_gettime(clockid_t clock, timespec* now) noexcept {
  auto result = static_cast<int>(::syscall(SYS_clock_gettime, clock, now));
  bool forward = clock == CLOCK_MONOTONIC || clock == CLOCK_MONOTONIC_COARSE ||
                 clock == CLOCK_BOOTTIME;
  if (result == 0 && forward && Ahead() != nullptr) {
    now->tv_sec += *Ahead();
  }
  return result;
}
