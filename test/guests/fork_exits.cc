// Children exit while their timers keep ringing: the status is what they say.
// Argument: how many.
#include <signal.h>
#include <sys/time.h>

#include "guest.h"

namespace {

volatile sig_atomic_t has_rung = 0;
long micros = 0;

// Less and less often, until there is time for more than the handler.
void Ring() {
  micros += micros / 2;
  const timeval after{micros / 1'000'000, micros % 1'000'000};
  const itimerval often{after, after};
  SSI_OK(setitimer(ITIMER_REAL, &often, nullptr));
}

void ExitWhileItRings(int code) {
  signal(SIGALRM, [](int) {
    has_rung = 1;
    Ring();
  });
  micros = 20 + code;
  Ring();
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
