// The CPU clocks as a C library reads them: none goes back, of a process or of
// a thread, under any name; and CPU time buys the same work wherever it is
// spent. Argument: SECONDS.
#include <pthread.h>

#include "guest.h"

namespace {

using Time = std::int64_t;
constexpr Time kSecond = 1'000'000'000;
constexpr Time kMillisecond = 1'000'000;

// Checks every reading: a loop that waits for this clock would otherwise sit
// out a whole stay on a node where it is behind.
Time InClock() {
  static Time last = 0;
  const Time now = clock() * (kSecond / CLOCKS_PER_SEC);
  SSI_TRUE(now >= last);
  last = now;
  return now;
}

void NeverBack() {
  clockid_t own = 0;
  clockid_t thread = 0;
  SSI_EQ(clock_getcpuclockid(0, &own), 0);
  SSI_EQ(pthread_getcpuclockid(pthread_self(), &thread), 0);
  const clockid_t clocks[] = {CLOCK_PROCESS_CPUTIME_ID, own,
                              CLOCK_THREAD_CPUTIME_ID, thread};
  static Time last[4] = {};
  const Time end = guest::Nanoseconds() + 50 * kMillisecond;
  while (guest::Nanoseconds() < end) {
    for (int i = 0; i < 4; ++i) {
      const Time now = guest::Nanoseconds(clocks[i]);
      SSI_TRUE(now >= last[i]);
      last[i] = now;
    }
    (void)InClock();
  }
  // Two names of one clock, and the thread that has used most.
  SSI_TRUE(last[1] - last[0] < kSecond / 2);
  SSI_TRUE(last[3] - last[2] < kSecond / 2);
  SSI_TRUE(last[0] - last[2] < kSecond / 2 + last[0] / 2);
}

// Begins at 0, whatever the others have used.
void OfThread() {
  pthread_t thread{};
  auto body = [](void*) -> void* {
    Time last = guest::Nanoseconds(CLOCK_THREAD_CPUTIME_ID);
    SSI_TRUE(last < 20 * kMillisecond);
    const Time end = guest::Nanoseconds() + 50 * kMillisecond;
    while (guest::Nanoseconds() < end) {
      const Time now = guest::Nanoseconds(CLOCK_THREAD_CPUTIME_ID);
      SSI_TRUE(now >= last);
      last = now;
    }
    return nullptr;
  };
  SSI_EQ(pthread_create(&thread, nullptr, body, nullptr), 0);
  SSI_EQ(pthread_join(thread, nullptr), 0);
}

// Work until `amount` of CPU time is used; how much work that was.
Time WorkFor(Time amount) {
  const Time start = InClock();
  const Time limit = guest::Nanoseconds() + 60 * kSecond;
  volatile std::uint64_t value = 1;
  Time work = 0;
  while (InClock() - start < amount) {
    for (int i = 0; i < 100000; ++i) {
      value = guest::Mix(value);
    }
    ++work;
    SSI_TRUE(guest::Nanoseconds() < limit);  // the clock stands still
  }
  return work;
}

// A clock that misses what was used at one place would pay for more work; one
// that counts something twice, for less.
void Worth() {
  static const Time first_wall = guest::Nanoseconds();
  static const Time first_cpu = InClock();
  static Time price = 0;
  const Time work = WorkFor(100 * kMillisecond);
  price = guest::first_round ? work : price;
  SSI_TRUE(work < price * 4 + 10);
  SSI_TRUE(work > price / 4 - 10);
  const Time wall = guest::Nanoseconds() - first_wall;
  const Time cpu = InClock() - first_cpu;
  SSI_TRUE(cpu <= wall + wall / 20 + 50 * kMillisecond);
}

}  // namespace

int main(int argc, char** argv) {
  return guest::Run(
      guest::Seconds(argc, argv),
      {{"never back", NeverBack}, {"thread", OfThread}, {"worth", Worth}});
}
