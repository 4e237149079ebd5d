// resident MB [THREADS]: measures migration downtime. Fills memory with
// incompressible bytes, then dirties 10 MB a second and records the longest
// time for which it did not run. Half of its other threads wait on a futex,
// half in read(2). Prints its pid when ready. SIGUSR1 prints that time in ms
// and resets it. SIGTERM makes it verify its memory and exit.
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <mutex>
#include <thread>

#include "guest.h"

namespace {

volatile sig_atomic_t asked = 0;
volatile sig_atomic_t ended = 0;

std::uint64_t Next(std::uint64_t value) {
  value ^= value << 13;
  value ^= value >> 7;
  value ^= value << 17;
  return value;
}

void Tell(double number) {
  char text[64];
  int size = snprintf(text, sizeof text, "%.3f\n", number);
  if (write(1, text, static_cast<std::size_t>(size)) != size) {
    _exit(1);
  }
}

std::mutex never;

void WaitForMutex() {
  never.lock();
}

void WaitForByte(int pipe) {
  char byte = 0;
  if (read(pipe, &byte, 1) != 1) {
    _exit(1);
  }
}

bool StartThreads(int count) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0) {
    return false;
  }
  never.lock();
  for (int i = 1; i < count; ++i) {
    auto thread = i % 2 == 0 ? std::thread(WaitForMutex)
                             : std::thread(WaitForByte, ends[0]);
    thread.detach();
  }
  return true;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc < 2 || (argc > 2 && !StartThreads(atoi(argv[2])))) {
    return 2;
  }
  std::vector<std::uint64_t> memory(static_cast<std::size_t>(atol(argv[1]))
                                    << 17);
  constexpr std::uint64_t kSeed = 88172645463325252;
  std::uint64_t value = kSeed;
  for (auto& word : memory) {
    word = value = Next(value);
  }
  (void)signal(SIGUSR1, [](int) { asked = 1; });
  (void)signal(SIGTERM, [](int) { ended = 1; });
  Tell(getpid());
  double longest = 0;
  double last = bench::Now();
  double next_change = last;
  std::size_t page = 0;
  std::vector<std::uint32_t> changes(memory.size() / 512);
  while (ended == 0) {
    double now = bench::Now();
    if (now > next_change && !memory.empty()) {
      // Pages far from each other.
      page = (page + 1021) % changes.size();
      ++memory[page * 512];
      ++changes[page];
      next_change = std::max(next_change + 4096 / 10e6, now - 0.01);
    }
    longest = std::max(longest, now - last);
    last = now;
    if (asked != 0) {
      asked = 0;
      Tell(longest * 1e3);
      longest = 0;
      last = bench::Now();
    }
  }
  for (page = 0; page < changes.size(); ++page) {
    memory[page * 512] -= changes[page];
  }
  value = kSeed;
  for (auto word : memory) {
    value = Next(value);
    if (word != value) {
      return 1;
    }
  }
  _exit(0);  // whatever the others wait for
}
