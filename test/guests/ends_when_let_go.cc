// The main thread spins on a clock that needs no system call. Once the file
// `arm` exists, the first gap in time (a migration) makes it call exit_group(7)
// at once, while its other threads may still be stopped. The file `armed`
// signals that it is ready.
#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <x86intrin.h>

#include <atomic>
#include <chrono>
#include <thread>
#include <vector>

namespace {

std::atomic<bool> armed = false;

void Sleep() {
  for (;;) {
    std::this_thread::sleep_for(std::chrono::seconds(1));
  }
}

void Arm() {
  while (access("arm", F_OK) != 0) {
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }
  (void)close(open("armed", O_CREAT | O_WRONLY | O_CLOEXEC, 0600));
  armed = true;
  Sleep();
}

}  // namespace

int main() {
  std::vector<std::thread> others;
  others.emplace_back(Arm);
  constexpr int kIdle = 40;
  for (int i = 0; i < kIdle; ++i) {
    others.emplace_back(Sleep);
  }
  // A gap is longer than the kernel's time slices, in cycles of 1 to 4 GHz: 2.5
  // to 10 ms.
  constexpr unsigned long long kGap = 10'000'000;
  for (unsigned long long before = __rdtsc();;) {
    unsigned long long now = __rdtsc();
    if (now - before > kGap && armed) {
      syscall(SYS_exit_group, 7);
    }
    before = now;
  }
}
