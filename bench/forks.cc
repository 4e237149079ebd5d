// forks ROUNDS: prints, as JSON, the median microseconds of forking a child
// that exits at once, and of spawning a program that does.
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "guest.h"

namespace {

template <typename Work>
double MedianOf(int rounds, Work work) {
  std::vector<double> times;
  for (int i = 0; i < rounds; ++i) {
    const double start = bench::Now();
    work();
    times.push_back(bench::Now() - start);
  }
  return 1e6 * bench::Median(times);
}

void Fork() {
  const pid_t child = fork();
  if (child == 0) {
    _exit(0);
  }
  waitpid(child, nullptr, 0);
}

void Execute() {
  char name[] = "true";
  char* arguments[] = {name, nullptr};
  pid_t child = 0;
  if (posix_spawn(&child, "/bin/true", nullptr, nullptr, arguments, environ) !=
      0) {
    exit(1);
  }
  waitpid(child, nullptr, 0);
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2) {
    return 2;
  }
  const int rounds = atoi(argv[1]);
  printf("{\"fork_us\": %.2f, ", MedianOf(rounds, Fork));
  printf("\"program_us\": %.2f}\n", MedianOf(rounds, Execute));
}
