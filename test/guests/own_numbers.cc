// Checks that every interface reports the same pid, tids and monotonic clocks.
// Argument: SECONDS.
#include <linux/futex.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/time.h>
#include <sys/uio.h>

#include "guest.h"

namespace {

constexpr std::int64_t kSecond = 1'000'000'000;
constexpr std::int64_t kWait = 3'000'000;

timespec Soon(clockid_t clock, std::int64_t in = kWait) {
  const std::int64_t then = guest::Nanoseconds(clock) + in;
  return {then / kSecond, then % kSecond};
}

// Not before it, nor by another node's clock, which is many minutes off.
void CheckReached(clockid_t clock, const timespec& limit) {
  const std::int64_t late =
      guest::Nanoseconds(clock) - (limit.tv_sec * kSecond + limit.tv_nsec);
  SSI_TRUE(late >= 0 && late < 100 * kSecond);
}

void InThread(void* (*work)(void*), void* argument = nullptr) {
  pthread_t thread;
  SSI_EQ(pthread_create(&thread, nullptr, work, argument), 0);
  SSI_EQ(pthread_join(thread, nullptr), 0);
}

// Home's /proc has the truth.
void* CheckNumbers(void*) {
  char link[64] = {};
  SSI_OK(readlink("/proc/thread-self", link, sizeof link - 1));
  int pid = 0;
  int tid = 0;
  SSI_EQ(sscanf(link, "%d/task/%d", &pid, &tid), 2);
  SSI_EQ(getpid(), pid);
  SSI_EQ(gettid(), tid);
  int* cleared = nullptr;
  SSI_OK(prctl(PR_GET_TID_ADDRESS, &cleared));
  SSI_EQ(*cleared, tid);  // written when it was made
  SSI_EQ(syscall(SYS_set_tid_address, cleared), tid);
  return nullptr;
}

void Numbers() {
  CheckNumbers(nullptr);
  InThread(CheckNumbers);
  SSI_EQ(guest::Reap(guest::Fork([] { CheckNumbers(nullptr); })), 0);
}

void* NameItself(void*) {
  long from = guest::Nanoseconds();
  long to = 0;
  iovec here{&to, sizeof to};
  iovec there{&from, sizeof from};
  SSI_EQ(process_vm_readv(getpid(), &here, 1, &there, 1, 0), 8);
  SSI_EQ(to, from);
  ++to;
  SSI_EQ(process_vm_writev(gettid(), &here, 1, &there, 1, 0), 8);
  SSI_EQ(from, to);
  void* heads[2] = {};
  std::size_t size = 0;
  SSI_OK(syscall(SYS_get_robust_list, 0, &heads[0], &size));
  SSI_OK(syscall(SYS_get_robust_list, gettid(), &heads[1], &size));
  SSI_TRUE(heads[0] == heads[1]);
  clockid_t clock = 0;
  timespec resolution{};
  SSI_EQ(clock_getcpuclockid(getpid(), &clock), 0);
  SSI_OK(clock_getres(clock, &resolution));
  SSI_EQ(pthread_getcpuclockid(pthread_self(), &clock), 0);
  SSI_OK(clock_getres(clock, &resolution));
  return nullptr;
}

void NamingItself() {
  NameItself(nullptr);
  InThread(NameItself);
}

void Clocks() {
  for (clockid_t clock :
       {CLOCK_MONOTONIC, CLOCK_MONOTONIC_RAW, CLOCK_BOOTTIME}) {
    const std::int64_t before = guest::Nanoseconds(clock);
    timespec by_call{};
    SSI_OK(syscall(SYS_clock_gettime, clock, &by_call));
    SSI_TRUE(before <= by_call.tv_sec * kSecond + by_call.tv_nsec);
    CheckReached(clock, by_call);
  }
  for (clockid_t clock : {CLOCK_MONOTONIC, CLOCK_BOOTTIME}) {
    const timespec limit = Soon(clock);
    SSI_EQ(clock_nanosleep(clock, TIMER_ABSTIME, &limit, nullptr), 0);
    CheckReached(clock, limit);
  }
}

long WaitUntil(const timespec* limit) {
  std::uint32_t word = 0;
  return syscall(SYS_futex, &word, FUTEX_WAIT_BITSET_PRIVATE, 0, limit, nullptr,
                 FUTEX_BITSET_MATCH_ANY);
}

void* WaitOut(void* limit) {
  SSI_FAILS(WaitUntil(static_cast<timespec*>(limit)), ETIMEDOUT);
  CheckReached(CLOCK_MONOTONIC, *static_cast<timespec*>(limit));
  return nullptr;
}

// Threads share one limit, which stays what it is.
void OneLimit() {
  timespec limit = Soon(CLOCK_MONOTONIC, 10 * kWait);
  const timespec copy = limit;
  pthread_t threads[3];
  for (pthread_t& thread : threads) {
    SSI_EQ(pthread_create(&thread, nullptr, WaitOut, &limit), 0);
  }
  WaitOut(&limit);
  for (pthread_t thread : threads) {
    SSI_EQ(pthread_join(thread, nullptr), 0);
  }
  SSI_TRUE(memcmp(&limit, &copy, sizeof limit) == 0);
}

// A limit that never comes, in memory that nobody can write to.
void Interrupted() {
  static const timespec kNever = {std::int64_t{1} << 40, 0};
  struct sigaction action {};
  action.sa_handler = [](int) {
  };
  SSI_OK(sigaction(SIGALRM, &action, nullptr));
  const itimerval often = {{0, 20'000}, {0, 20'000}};
  SSI_OK(setitimer(ITIMER_REAL, &often, nullptr));
  SSI_FAILS(WaitUntil(&kNever), EINTR);
  SSI_EQ(clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &kNever, nullptr),
         EINTR);
  const itimerval off{};
  SSI_OK(setitimer(ITIMER_REAL, &off, nullptr));
}

void OwnerDies() {
  pthread_mutexattr_t robust;
  pthread_mutexattr_init(&robust);
  pthread_mutexattr_setrobust(&robust, PTHREAD_MUTEX_ROBUST);
  pthread_mutex_t mutex;
  pthread_mutex_init(&mutex, &robust);
  InThread(
      [](void* lock) -> void* {
        SSI_EQ(pthread_mutex_lock(static_cast<pthread_mutex_t*>(lock)), 0);
        return nullptr;
      },
      &mutex);
  SSI_EQ(pthread_mutex_trylock(&mutex), EOWNERDEAD);
  SSI_EQ(pthread_mutex_consistent(&mutex), 0);
  SSI_EQ(pthread_mutex_unlock(&mutex), 0);
}

// As musl makes a thread: by clone, with a flag that clone3 refuses.
void Detached() {
  static char stack[1 << 16];
  static volatile int runs;
  static volatile int said;
  constexpr int kFlags = CLONE_VM | CLONE_FS | CLONE_FILES | CLONE_SIGHAND |
                         CLONE_THREAD | CLONE_SYSVSEM | CLONE_DETACHED |
                         CLONE_PARENT_SETTID | CLONE_CHILD_CLEARTID;
  const int made =
      SSI_OK(clone([](void*) { return said = runs, 0; }, stack + sizeof stack,
                   kFlags, nullptr, &runs, nullptr, &runs));
  for (int tid = runs; tid != 0; tid = runs) {
    syscall(SYS_futex, &runs, FUTEX_WAIT, tid, nullptr);
  }
  SSI_EQ(said, made);
}

}  // namespace

int main(int argc, char** argv) {
  return guest::Run(guest::Seconds(argc, argv),
                    {{"numbers", Numbers},
                     {"naming itself", NamingItself},
                     {"clocks", Clocks},
                     {"one limit", OneLimit},
                     {"interrupted", Interrupted},
                     {"an owner dies", OwnerDies},
                     {"detached", Detached}});
}
