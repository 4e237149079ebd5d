// births ROUNDS MEGABYTES [traced]: times process creation by a parent of that
// size. Prints, as JSON, the median microseconds of a forwarded call, of
// forking a child that exits at once, and of spawning a program that does. With
// `traced` it runs under a tracer that only follows new processes.
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ptrace.h>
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

int Measure(int rounds, std::size_t megabytes) {
  std::vector<char> memory(megabytes << 20, 1);
  printf("{\"call_us\": %.2f, ", MedianOf(rounds, [] { getppid(); }));
  printf("\"fork_us\": %.2f, ", MedianOf(rounds, Fork));
  printf("\"program_us\": %.2f}\n", MedianOf(rounds, Execute));
  return memory[memory.size() / 2] == 1 ? 0 : 1;
}

// Lets all go on that it traces, until the first one has ended.
int Trace(pid_t first) {
  for (;;) {
    int status = 0;
    const pid_t who = waitpid(-1, &status, __WALL);
    if (who == first && !WIFSTOPPED(status)) {
      return WIFEXITED(status) ? WEXITSTATUS(status) : 1;
    }
    const bool event = status >> 16 != 0;
    if (WIFSTOPPED(status)) {
      ptrace(PTRACE_CONT, who, 0, event ? 0 : WSTOPSIG(status));
    }
  }
}

}  // namespace

int main(int argc, char** argv) {
  if (argc < 3) {
    return 2;
  }
  const int rounds = atoi(argv[1]);
  const auto megabytes = static_cast<std::size_t>(atoi(argv[2]));
  if (argc == 3) {
    return Measure(rounds, megabytes);
  }
  const pid_t child = fork();
  if (child == 0) {
    (void)raise(SIGSTOP);
    exit(Measure(rounds, megabytes));
  }
  waitpid(child, nullptr, WUNTRACED);
  ptrace(PTRACE_SEIZE, child, 0,
         PTRACE_O_EXITKILL | PTRACE_O_TRACEFORK | PTRACE_O_TRACEVFORK |
             PTRACE_O_TRACECLONE);
  kill(child, SIGCONT);
  return Trace(child);
}
