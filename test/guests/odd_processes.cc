// Processes that are not built in the usual way.
// Usage: odd_processes vfork | clone-vm | first-thread-gone
#include <pthread.h>
#include <sched.h>
#include <signal.h>

#include "staged.h"

namespace {

volatile int answer = 0;

int Child(void*) {
  guest::Stage("ready");
  answer = 42;
  return 0;
}

void* OutliveMain(void*) {
  guest::Stage("ready");
  guest::Stage("done");
  exit(0);
}

}  // namespace

int main(int, char** argv) {
  if (strcmp(argv[1], "first-thread-gone") == 0) {
    pthread_t thread{};
    SSI_EQ(pthread_create(&thread, nullptr, OutliveMain, nullptr), 0);
    pthread_exit(nullptr);
  }
  alignas(16) static char stack[1 << 16];
  const int waits = strcmp(argv[1], "vfork") == 0 ? CLONE_VFORK : 0;
  const pid_t child = SSI_OK(
      clone(Child, stack + sizeof stack, CLONE_VM | waits | SIGCHLD, nullptr));
  int status = 0;
  SSI_OK(waitpid(child, &status, 0));
  SSI_EQ(status, 0);
  SSI_EQ(answer, 42);
  guest::Stage("done");
}
