// Locks in shared memory that depend on the kernel's thread ids and clocks.
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>

#include "staged.h"

namespace {

struct Shared {
  pthread_mutex_t lock;
  sem_t no_write_behind;
};

long Milliseconds(const timespec& time) {
  return time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

#if __GLIBC_PREREQ(2, 30)
constexpr clockid_t kWaitClock = CLOCK_MONOTONIC;
int WaitUntil(sem_t* semaphore, const timespec& until) {
  return sem_clockwait(semaphore, kWaitClock, &until);
}
#else
constexpr clockid_t kWaitClock = CLOCK_REALTIME;
int WaitUntil(sem_t* semaphore, const timespec& until) {
  return sem_timedwait(semaphore, &until);
}
#endif

void WaitsItsTime(sem_t* semaphore) {
  timespec until{};
  SSI_OK(clock_gettime(kWaitClock, &until));
  ++until.tv_sec;
  SSI_FAILS(WaitUntil(semaphore, until), ETIMEDOUT);
  timespec now{};
  SSI_OK(clock_gettime(kWaitClock, &now));
  SSI_EQ(Milliseconds(now) >= Milliseconds(until), true);
}

void OwnerDies(pthread_mutex_t* lock, bool killed) {
  const pid_t child = SSI_OK(fork());
  if (child == 0) {
    SSI_EQ(pthread_mutex_lock(lock), 0);
    _exit(killed ? raise(SIGKILL) : 0);
  }
  SSI_OK(waitpid(child, nullptr, 0));
  SSI_EQ(pthread_mutex_trylock(lock), EOWNERDEAD);
  SSI_EQ(pthread_mutex_consistent(lock), 0);
  SSI_EQ(pthread_mutex_unlock(lock), 0);
}

}  // namespace

int main() {
  auto* shared = guest::MapShared<Shared>();
  pthread_mutexattr_t robust;
  pthread_mutexattr_init(&robust);
  pthread_mutexattr_setpshared(&robust, PTHREAD_PROCESS_SHARED);
  pthread_mutexattr_setrobust(&robust, PTHREAD_MUTEX_ROBUST);
  SSI_EQ(pthread_mutex_init(&shared->lock, &robust), 0);
  SSI_OK(sem_init(&shared->no_write_behind, 1, 0));
  guest::Stage("ready");
  // The first wait gives the memory time to follow, if it may.
  WaitsItsTime(&shared->no_write_behind);
  WaitsItsTime(&shared->no_write_behind);
  OwnerDies(&shared->lock, false);
  OwnerDies(&shared->lock, true);
  guest::Stage("done");
}
