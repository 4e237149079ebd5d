// One of three processes that map FILE, and go through the usual litmus tests
// together, round after round, until the first one's time is up.
//
// Or all three, the first as the parent of the others, with memory of that
// kind.
//
// usage: shared_litmus SECONDS FILE 0|1|2|make
//        shared_litmus SECONDS anonymous|system-v|unlinked family
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <semaphore.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/shm.h>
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

// With more than is sent at once, most of it never used.
constexpr std::size_t kSize = 3 << 20;

void* Map(const std::string& what) {
  constexpr int kBoth = PROT_READ | PROT_WRITE;
  if (what == "anonymous") {
    return mmap(nullptr, kSize, kBoth, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  }
  if (what == "system-v") {
    const int id = SSI_OK(shmget(IPC_PRIVATE, kSize, 0600));
    void* at = shmat(id, nullptr, 0);
    SSI_OK(shmctl(id, IPC_RMID, nullptr));
    return at;
  }
  const std::string own = "/dev/shm/ssi-litmus-" + std::to_string(getpid());
  const std::string path = what == "unlinked" ? own : what;
  const int file = SSI_OK(open(path.c_str(), O_RDWR | O_CREAT, 0600));
  SSI_OK(path == own ? unlink(own.c_str()) : 0);
  SSI_OK(ftruncate(file, kSize));
  void* at = mmap(nullptr, kSize, kBoth, MAP_SHARED, file, 0);
  SSI_OK(close(file));
  return at;
}

// Each has one in each megabyte, which is zero now and then.
void CountFarAway(long steps) {
  for (std::size_t at = kSize / 6; at < kSize; at += kSize / 3) {
    volatile long& mine = reinterpret_cast<long*>(all)[at / 8 + 512 * me];
    SSI_EQ(mine, (steps - 1) % 2 * (steps - 1));
    mine = steps % 2 * steps;
  }
}

}  // namespace

int main(int argc, char** argv) {
  SSI_EQ(argc, 4);
  const std::string role = argv[3];
  all = static_cast<Common*>(Map(argv[2]));
  if (role == "make" || role == "family") {
    Make();
  }
  if (role == "make") {
    return 0;
  }
  me = atoi(argv[3]);
  for (int child = 1; role == "family" && me == 0 && child < kMembers;
       ++child) {
    me = SSI_OK(fork()) == 0 ? child : 0;
  }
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
    CountFarAway(steps / kTimes);
    pthread_barrier_wait(&all->barrier);
    SSI_TRUE(all->atomic == steps * kMembers &&
             all->locked == steps * kMembers &&
             all->by_turns == steps * kMembers && all->dekker == steps * 2);
    if (me == 0) {
      all->is_over = time.IsUp() ? 1 : 0;
    }
    pthread_barrier_wait(&all->barrier);
  }
  for (int child = 1; role == "family" && me == 0 && child < kMembers;
       ++child) {
    int status = -1;
    SSI_OK(TEMP_FAILURE_RETRY(wait(&status)));
    SSI_EQ(status, 0);
  }
  puts("PASS");
}
