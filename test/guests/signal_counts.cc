// Computes, and counts the signals that reach it, until SIGPROF: then it says
// how many of each have come. Of signals that are pending together the lowest
// number comes first, so that one overtakes none of the others.
#include <signal.h>

#include "guest.h"

namespace {

volatile sig_atomic_t counts[NSIG];

void Count(int signal) {
  counts[signal] = counts[signal] + 1;
}

}  // namespace

int main() {
  for (int signal : {SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGALRM, SIGPROF}) {
    struct sigaction action {};
    action.sa_handler = Count;
    action.sa_flags = SA_RESTART;
    SSI_OK(sigaction(signal, &action, nullptr));
  }
  puts("ready");
  fflush(stdout);
  while (counts[SIGPROF] == 0) {
  }
  printf("HUP %d INT %d QUIT %d TERM %d ALRM %d\n", counts[SIGHUP],
         counts[SIGINT], counts[SIGQUIT], counts[SIGTERM], counts[SIGALRM]);
  return 0;
}
