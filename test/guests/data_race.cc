// Has a data race for the thread sanitizer to report, between a write before
// the files "go0" to "go2" appear and one after. Prints N before it waits for
// "goN".
#include <atomic>
#include <string>
#include <thread>

#include "guest.h"

int main() {
  static volatile int contested = 0;
  static std::atomic<bool> is_written = false;
  std::thread writer([] {
    contested = 1;
    is_written.store(true, std::memory_order_relaxed);
  });
  while (!is_written.load(std::memory_order_relaxed)) {
  }
  for (int step = 0; step < 3; ++step) {
    dprintf(STDOUT_FILENO, "%d\n", step);
    while (access(("go" + std::to_string(step)).c_str(), F_OK) != 0) {
      guest::Compute(10);
    }
  }
  contested = contested + 1;
  writer.join();
}
