// Prints the highest number that sched_getcpu gives two busy threads. It reads
// the named pipe argv[1] before that.
#include <sched.h>

#include <algorithm>
#include <cstdio>
#include <fstream>
#include <future>

#include "guest.h"

namespace {

int HighestCpu() {
  int highest = -1;
  for (int i = 0; i < 100; ++i) {
    guest::Compute(10);
    highest = std::max(highest, sched_getcpu());
  }
  return highest;
}

}  // namespace

int main(int /*argc*/, char** argv) {
  std::ifstream(argv[1]).get();
  auto other = std::async(std::launch::async, HighestCpu);
  const int own = HighestCpu();
  std::printf("%d\n", std::max(own, other.get()));
}
