// One of three processes that map FILE, and go through the usual litmus tests
// together, round after round, until the first one's time is up.
//
// usage: shared_litmus SECONDS FILE 0|1|2|make
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <semaphore.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/time.h>

#include <atomic>
#include <string>

#include "guest.h"

namespace {

constexpr int kMembers = 3;
constexpr long kTimes = 10;

struct Common {
  pthread_barrier_t barrier;
  pthread_mutex_t lock;
  pthread_cond_t changed;
  sem_t turns[kMembers];
  std::atomic<long> atomic;
  volatile long locked, by_turns, dekker, message;
  volatile int turn, is_over;
  std::atomic<long> flag;
  std::atomic<int> wants[2], yields;
};
Common* all = nullptr;
int me = 0;

void Make() {
  pthread_barrierattr_t barrier;
  pthread_barrierattr_init(&barrier);
  pthread_barrierattr_setpshared(&barrier, PTHREAD_PROCESS_SHARED);
  pthread_barrier_init(&all->barrier, &barrier, kMembers);
  pthread_mutexattr_t lock;
  pthread_mutexattr_init(&lock);
  pthread_mutexattr_setpshared(&lock, PTHREAD_PROCESS_SHARED);
  pthread_mutex_init(&all->lock, &lock);
  pthread_condattr_t changed;
  pthread_condattr_init(&changed);
  pthread_condattr_setpshared(&changed, PTHREAD_PROCESS_SHARED);
  pthread_cond_init(&all->changed, &changed);
  for (int i = 0; i < kMembers; ++i) {
    sem_init(&all->turns[i], 1, i == 0 ? 1 : 0);
  }
}

// Peterson's form of it.
void Dekker() {
  const int mine = me - 1;
  all->wants[mine] = 1;
  all->yields = mine;
  while (all->wants[1 - mine] != 0 && all->yields == mine) {
    sched_yield();
  }
  all->dekker = all->dekker + 1;
  all->wants[mine] = 0;
}

void Step(long number) {
  ++all->atomic;
  pthread_mutex_lock(&all->lock);
  while (all->turn != me) {
    pthread_cond_wait(&all->changed, &all->lock);
  }
  all->locked = all->locked + 1;
  all->turn = (me + 1) % kMembers;
  pthread_cond_broadcast(&all->changed);
  pthread_mutex_unlock(&all->lock);
  if (me != 0) {
    Dekker();
  }
  timespec late{};
  clock_gettime(CLOCK_REALTIME, &late);
  late.tv_sec += 1000;
  while (sem_timedwait(&all->turns[me], &late) != 0) {
    SSI_EQ(errno, EINTR);
  }
  all->by_turns = all->by_turns + 1;
  sem_post(&all->turns[(me + 1) % kMembers]);
  if (me == 1) {
    all->message = number;
    all->flag.store(number, std::memory_order_release);
  } else {
    const long flag = all->flag.load(std::memory_order_acquire);
    SSI_TRUE(all->message >= flag);
  }
}

}  // namespace

int main(int argc, char** argv) {
  SSI_EQ(argc, 4);
  const int file = SSI_OK(open(argv[2], O_RDWR | O_CREAT, 0600));
  SSI_OK(ftruncate(file, 4096));
  all = static_cast<Common*>(
      mmap(nullptr, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0));
  if (std::string(argv[3]) == "make") {
    Make();
    return 0;
  }
  me = atoi(argv[3]);
  struct sigaction action {};
  action.sa_handler = [](int) {
  };
  SSI_OK(sigaction(SIGALRM, &action, nullptr));
  const itimerval every{{0, 5000}, {0, 5000}};
  SSI_OK(setitimer(ITIMER_REAL, &every, nullptr));
  const guest::Time time(guest::Seconds(argc, argv));
  for (long steps = 0; all->is_over == 0;) {
    for (long i = 0; i < kTimes; ++i) {
      Step(++steps);
    }
    pthread_barrier_wait(&all->barrier);
    SSI_TRUE(all->atomic == steps * kMembers &&
             all->locked == steps * kMembers &&
             all->by_turns == steps * kMembers && all->dekker == steps * 2);
    if (me == 0) {
      all->is_over = time.IsUp() ? 1 : 0;
    }
    pthread_barrier_wait(&all->barrier);
  }
  puts("PASS");
}
