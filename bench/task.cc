// task SECONDS MB DEADLINE: a task for cores that are only declared. It
// computes on CPU 0, which is home. Anywhere else it sleeps for the rest of its
// SECONDS, as if it had a core there. Prints when it began to sleep and when it
// woke, or two zeros; fails if its memory has changed. It ends early at
// DEADLINE. All times are seconds since the epoch.
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include <algorithm>
#include <cstdint>
#include <vector>

namespace {

double Read(clockid_t clock) {
  timespec now{};
  clock_gettime(clock, &now);
  return static_cast<double>(now.tv_sec) +
         static_cast<double>(now.tv_nsec) * 1e-9;
}

void Sleep(double seconds) {
  const auto nanos = static_cast<long>(std::max(seconds, 0.0) * 1e9);
  timespec left{nanos / 1'000'000'000, nanos % 1'000'000'000};
  while (nanosleep(&left, &left) != 0) {
  }
}

// Incompressible.
std::uint64_t WordAt(std::uint64_t index) {
  const std::uint64_t mixed = index * 0x9e3779b97f4a7c15;
  return mixed * (mixed >> 29);
}

}  // namespace

int main(int argc, char** argv) {
  if (argc < 4) {
    return 2;
  }
  const double seconds = atof(argv[1]);
  const double deadline = atof(argv[3]);
  std::vector<std::uint64_t> memory(strtoul(argv[2], nullptr, 10) << 17);
  for (std::size_t i = 0; i < memory.size(); ++i) {
    memory[i] = WordAt(i);
  }
  double left = seconds;
  while (left > 0 && sched_getcpu() == 0 && Read(CLOCK_REALTIME) < deadline) {
    for (int i = 0; i < 300'000; ++i) {
      asm volatile("");
    }
    left = seconds - Read(CLOCK_PROCESS_CPUTIME_ID);
  }
  double slept = 0;
  double woke = 0;
  if (sched_getcpu() != 0) {
    slept = Read(CLOCK_REALTIME);
    Sleep(std::min(left, deadline - slept));
    // A late wake-up is no work.
    woke = std::min(Read(CLOCK_REALTIME), slept + left);
  }
  for (std::size_t i = 0; i < memory.size(); ++i) {
    if (memory[i] != WordAt(i)) {
      return 1;
    }
  }
  printf("%.3f %.3f\n", slept, woke);
}
