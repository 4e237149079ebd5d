// Helpers for signal_steps.cc: the signals in use, seeded random choices,
// logging, and requests to the external sender.
#ifndef SSI_TEST_GUESTS_SIGNAL_STEPS_H_
#define SSI_TEST_GUESTS_SIGNAL_STEPS_H_

#include <signal.h>

#include "guest.h"

namespace signal_steps {

inline const int kSignals[] = {SIGHUP,       SIGUSR1,      SIGUSR2,  SIGTERM,
                               SIGCHLD,      SIGURG,       SIGWINCH, SIGALRM,
                               SIGRTMIN + 1, SIGRTMIN + 5, SIGCONT,  SIGTSTP};
constexpr int kCount = sizeof kSignals / sizeof kSignals[0];

inline uint64_t random_state = 0;
inline unsigned Random(unsigned below) {
  random_state ^= random_state << 13;
  random_state ^= random_state >> 7;
  random_state ^= random_state << 17;
  return static_cast<unsigned>((random_state >> 16) % below);
}
inline int AnySignal() {
  return kSignals[Random(kCount)];
}

inline int requests = -1;
inline int replies = -1;
inline int step = 0;
inline pid_t self = 0;
inline bool handled[65];   // has a handler, which stays
inline bool restarts[65];  // with SA_RESTART

inline void Say(const char* format, long a = 0, long b = 0, long c = 0,
                long d = 0) {
  char text[160];
  int size = snprintf(text, sizeof text, "%d ", step);
  size += snprintf(text + size, sizeof text - static_cast<size_t>(size), format,
                   a, b, c, d);
  text[size++] = '\n';
  if (write(1, text, static_cast<size_t>(size)) != size) {
    _exit(3);
  }
}

// Bit i: kSignals[i].
inline long Bits(const sigset_t& set) {
  long bits = 0;
  for (int i = 0; i < kCount; ++i) {
    bits |= (sigismember(&set, kSignals[i]) != 0 ? 1L : 0L) << i;
  }
  return bits;
}
inline long Mask() {
  sigset_t now;
  sigprocmask(SIG_BLOCK, nullptr, &now);
  return Bits(now);
}
inline sigset_t AnySet() {
  sigset_t set;
  sigemptyset(&set);
  for (int signal : kSignals) {
    if (Random(3) == 0) {
      sigaddset(&set, signal);
    }
  }
  return set;
}
inline sigset_t Pending() {
  sigset_t set;
  sigpending(&set);
  return set;
}
inline bool Blocked(int signal) {
  sigset_t now;
  sigprocmask(SIG_BLOCK, nullptr, &now);
  return sigismember(&now, signal) != 0;
}

// Returns 10 * si_code, plus 1 if another process sent the signal.
inline long From(const siginfo_t& info) {
  return info.si_code * 10 + (info.si_pid == self ? 0 : 1);
}
inline long ValueOf(const siginfo_t& info) {
  return info.si_code == SI_QUEUE ? info.si_value.sival_int : -1;
}

inline void Ask(char kind, int signal, int later = 0) {
  char text[64];
  int size =
      snprintf(text, sizeof text, "%c %d %d %d\n", kind, signal, step, later);
  if (write(requests, text, static_cast<size_t>(size)) != size) {
    _exit(4);
  }
  char reply = 0;
  while (kind != 'a' && read(replies, &reply, 1) != 1) {
    if (errno != EINTR) {
      _exit(5);
    }
  }
}

}  // namespace signal_steps

#endif  // SSI_TEST_GUESTS_SIGNAL_STEPS_H_
