// Checks that every call which reads or waits for the time of day agrees with
// the node that holds the files. Arguments: SECONDS, and the expected lead of
// the clock over file timestamps, in seconds.
#include <fcntl.h>
#include <pthread.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/timex.h>

#include "guest.h"

namespace {

constexpr std::int64_t kSecond = 1'000'000'000;
// Stamps and the coarse clock are of the last tick, which comes late on a busy
// virtual machine.
constexpr std::int64_t kTick = 200'000'000;
std::int64_t ahead = 0;

std::int64_t InNanoseconds(const timespec& time) {
  return time.tv_sec * kSecond + time.tv_nsec;
}

// Of a file that is written now.
std::int64_t Stamp() {
  const int fd = SSI_OK(open("stamp", O_WRONLY | O_CREAT | O_TRUNC, 0600));
  SSI_EQ(write(fd, "x", 1), 1);
  struct stat info {};
  SSI_OK(fstat(fd, &info));
  SSI_OK(close(fd));
  SSI_OK(unlink("stamp"));
  return InNanoseconds(info.st_mtim);
}

template <clockid_t Clock>
std::int64_t Library() {
  return guest::Nanoseconds(Clock);
}
template <clockid_t Clock>
std::int64_t Kernel() {
  timespec now{};
  SSI_OK(syscall(SYS_clock_gettime, Clock, &now));
  return InNanoseconds(now);
}
std::int64_t TimeOfDay() {
  timeval now{};
  SSI_OK(gettimeofday(&now, nullptr));
  return now.tv_sec * kSecond + now.tv_usec * 1000;
}
std::int64_t KernelTimeOfDay() {
  timeval now{};
  SSI_OK(syscall(SYS_gettimeofday, &now, nullptr));
  return now.tv_sec * kSecond + now.tv_usec * 1000;
}
std::int64_t Time() {
  return time(nullptr) * kSecond;
}
std::int64_t KernelTime() {
  time_t now = 0;
  const long result = syscall(SYS_time, &now);
  SSI_EQ(result, now);
  return now * kSecond;
}

struct Way {
  const char* name;
  std::int64_t (*read)();
  std::int64_t unit;  // it is behind by less
  bool atomic_time;   // ahead by leap seconds
};
constexpr Way kWays[] = {
    {"clock_gettime", Library<CLOCK_REALTIME>, 1, false},
    {"coarse", Library<CLOCK_REALTIME_COARSE>, kTick, false},
    {"TAI", Library<CLOCK_TAI>, 1, true},
    {"gettimeofday", TimeOfDay, 1000, false},
    {"time", Time, kSecond, false},
    {"SYS_clock_gettime", Kernel<CLOCK_REALTIME>, 1, false},
    {"SYS_clock_gettime coarse", Kernel<CLOCK_REALTIME_COARSE>, kTick, false},
    {"SYS_clock_gettime TAI", Kernel<CLOCK_TAI>, 1, true},
    {"SYS_gettimeofday", KernelTimeOfDay, 1000, false},
    {"SYS_time", KernelTime, kSecond, false},
};

void Stamps() {
  timex adjust{};
  SSI_OK(adjtimex(&adjust));
  for (const Way& way : kWays) {
    const std::int64_t before = Stamp();
    const std::int64_t now =
        way.read() - ahead - (way.atomic_time ? adjust.tai * kSecond : 0);
    const std::int64_t after = Stamp();
    if (now <= before - way.unit - kTick || now >= after + 2 * kTick) {
      fprintf(stderr, "%s is off by %ld ms\n", way.name,
              static_cast<long>((now - before) / 1'000'000));
      SSI_TRUE(false);
    }
  }
}

void NeverBack() {
  static std::int64_t last = 0;
  for (int i = 0; i < 100; ++i) {
    for (const auto read : {Library<CLOCK_REALTIME>, Kernel<CLOCK_REALTIME>}) {
      const std::int64_t now = read();
      SSI_TRUE(now >= last);
      last = now;
    }
  }
  guest::Compute(10);  // without a call of these
}

// Not before the time, and not much later: by the clock that it was made of.
void Waits() {
  constexpr std::int64_t kWait = 15'000'000;
  const auto until = [] {
    const std::int64_t end = Library<CLOCK_REALTIME>() + kWait;
    return timespec{end / kSecond, end % kSecond};
  };
  const std::int64_t began = guest::Nanoseconds();
  const timespec morning = until();
  int error = 0;
  while ((error = clock_nanosleep(CLOCK_REALTIME, TIMER_ABSTIME, &morning,
                                  nullptr)) == EINTR) {
  }
  SSI_EQ(error, 0);
  SSI_TRUE(Library<CLOCK_REALTIME>() >= InNanoseconds(morning));

  pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
  pthread_cond_t never = PTHREAD_COND_INITIALIZER;
  SSI_EQ(pthread_mutex_lock(&mutex), 0);
  const timespec evening = until();
  while ((error = pthread_cond_timedwait(&never, &mutex, &evening)) == 0) {
  }
  SSI_EQ(error, ETIMEDOUT);
  SSI_TRUE(Library<CLOCK_REALTIME>() >= InNanoseconds(evening));
  SSI_EQ(pthread_mutex_unlock(&mutex), 0);
  SSI_TRUE(guest::Nanoseconds() - began < 60 * kSecond);
}

}  // namespace

int main(int argc, char** argv) {
  ahead = argc > 2 ? atol(argv[2]) * kSecond : 0;
  if (ahead != 0) {  // a wait by a clock that is only played would be real
    return guest::RunInDirectory(
        guest::Seconds(argc, argv),
        {{"stamps", Stamps}, {"never back", NeverBack}});
  }
  return guest::RunInDirectory(
      guest::Seconds(argc, argv),
      {{"stamps", Stamps}, {"never back", NeverBack}, {"waits", Waits}});
}
