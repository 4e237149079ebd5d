// Children exit while their timers keep ringing: the status is what they say.
// Argument: how many.
#include <signal.h>
#include <sys/time.h>

#include "guest.h"

namespace {

volatile sig_atomic_t has_rung = 0;

void ExitWhileItRings(int code) {
  signal(SIGALRM, [](int) { has_rung = 1; });
  const long micros = 300 + 7 * code;
  const itimerval often{{0, micros}, {0, micros}};
  SSI_OK(setitimer(ITIMER_REAL, &often, nullptr));
  while (has_rung == 0) {
  }
  _exit(code);
}

}  // namespace

int main(int argc, char** argv) {
  SSI_EQ(argc, 2);
  for (int code = 0; code < atoi(argv[1]); ++code) {
    SSI_EQ(guest::Reap(guest::Fork([code] { ExitWhileItRings(code); })),
           code << 8);
  }
  puts("PASS");
}
