// Children exit just as their timers fire, and must keep their exit status.
// Argument: the number of children.
#include <signal.h>
#include <sys/time.h>

#include "guest.h"

namespace {

// Some ring while the exit is on its way home, however long that takes.
void ExitBeforeItRings(int code) {
  signal(SIGALRM, [](int) {});
  const itimerval once{{0, 0}, {0, 20 + 3 * code}};
  SSI_OK(setitimer(ITIMER_REAL, &once, nullptr));
  _exit(code);
}

}  // namespace

int main(int argc, char** argv) {
  SSI_EQ(argc, 2);
  for (int code = 0; code < atoi(argv[1]); ++code) {
    SSI_EQ(guest::Reap(guest::Fork([code] { ExitBeforeItRings(code); })),
           code << 8);
  }
  puts("PASS");
}
