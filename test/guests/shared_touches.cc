// Runs each kind of instruction that remote access executes at home, on shared
// and on private memory: registers, flags and bytes must match. Then runs
// unsupported instructions, and system calls that point into shared memory.
//
// usage: shared_touches SECONDS instructions|others|followed
#include <fcntl.h>
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/shm.h>
#include <sys/uio.h>

#include <array>
#include <string>
#include <thread>

#include "guest.h"

namespace {

constexpr std::size_t kPage = 4096;
char* shared = nullptr;

char* Map(int file = -1, int prot = PROT_READ | PROT_WRITE) {
  void* at = mmap(nullptr, kPage, prot,
                  MAP_SHARED | (file < 0 ? MAP_ANONYMOUS : 0), file, 0);
  SSI_TRUE(at != MAP_FAILED);
  return static_cast<char*>(at);
}

using State = std::array<std::uint64_t, 7>;  // rax rbx rcx rdx r9 r15, flags
using Instruction = void (*)(State&, char*);

// rsi and r13 point to the memory; rdi is 2.
#define SSI_ONE(text)                                                  \
  [](State& s, char* at) {                                             \
    register std::uint64_t r9 __asm__("r9") = s[4];                    \
    register std::uint64_t r15 __asm__("r15") = s[5];                  \
    register char* r13 __asm__("r13") = at;                            \
    __asm__ volatile("sub $128,%%rsp; push %6; popf;" text             \
                     "; pushf; pop %6; add $128,%%rsp"                 \
                     : "+a"(s[0]), "+b"(s[1]), "+c"(s[2]), "+d"(s[3]), \
                       "+r"(r9), "+r"(r15), "+r"(s[6])                 \
                     : "S"(at), "D"(2L), "r"(r13)                      \
                     : "memory", "cc");                                \
  }
#define SSI_SIZES(op)                                           \
  SSI_ONE(op "b %%bl,1(%%rsi)"), SSI_ONE(op "w %%r9w,(%%r13)"), \
      SSI_ONE(op "l %%ecx,(%%rsi,%%rdi,4)"),                    \
      SSI_ONE(op "q %%r15,0x100(%%r13,%%rdi,8)")
#define SSI_ALL_WAYS(op)                                                  \
  SSI_SIZES(op), SSI_ONE(op "b 3(%%rsi),%%r9b"),                          \
      SSI_ONE(op "q (%%rsi),%%rdx"), SSI_ONE(op "b $7,(%%rsi)"),          \
      SSI_ONE(op "w $0x1234,(%%rsi)"), SSI_ONE(op "l $0x12345,4(%%rsi)"), \
      SSI_ONE(op "q $-3,8(%%r13)")
#define SSI_ALONE(op) \
  SSI_ONE(op "b (%%rsi)"), SSI_ONE(op "w 2(%%r13)"), SSI_ONE(op "q 8(%%rsi)")
#define SSI_SHIFT(op) \
  SSI_ALONE(op), SSI_ONE(op "l $5,(%%rsi)"), SSI_ONE(op "q %%cl,(%%r13)")
#define SSI_BIT(op) SSI_ONE(op "l $9,(%%rsi)"), SSI_ONE(op "q %%rdi,(%%r13)")

const Instruction kInstructions[] = {
    SSI_ALL_WAYS("add"),
    SSI_ALL_WAYS("or"),
    SSI_ALL_WAYS("adc"),
    SSI_ALL_WAYS("sbb"),
    SSI_ALL_WAYS("and"),
    SSI_ALL_WAYS("sub"),
    SSI_ALL_WAYS("xor"),
    SSI_ALL_WAYS("cmp"),
    SSI_ALL_WAYS("test"),
    SSI_ALL_WAYS("mov"),
    SSI_SIZES("xchg"),
    SSI_SIZES("lock xadd"),
    SSI_SIZES("lock cmpxchg"),
    SSI_SIZES("lock or"),
    SSI_ALONE("lock inc"),
    SSI_ALONE("dec"),
    SSI_ALONE("not"),
    SSI_ALONE("neg"),
    SSI_ALONE("mul"),
    SSI_ALONE("imul"),
    SSI_SHIFT("rol"),
    SSI_SHIFT("rcr"),
    SSI_SHIFT("shl"),
    SSI_SHIFT("shr"),
    SSI_SHIFT("sar"),
    SSI_BIT("bt"),
    SSI_BIT("lock bts"),
    SSI_BIT("btr"),
    SSI_BIT("btc"),
    SSI_ONE("xor %%edx,%%edx; orb $1,(%%rsi); divq (%%rsi)"),
    SSI_ONE("mov (%%rsi),%%rax; mov 8(%%rsi),%%rdx; lock cmpxchg16b (%%rsi)"),
    SSI_ONE("lock cmpxchg8b (%%rsi)"),
    SSI_ONE("movslq (%%rsi),%%r9"),
    SSI_ONE("movzbl (%%rsi),%%eax"),
    SSI_ONE("movswq (%%r13),%%r15"),
    SSI_ONE("imul (%%rsi),%%rbx"),
    SSI_ONE("imul $3,(%%rsi),%%ebx"),
    SSI_ONE("imul $0x333,(%%rsi),%%bx"),
    SSI_ONE("cmovc (%%rsi),%%rcx"),
    SSI_ONE("setz 5(%%rsi)"),
    SSI_ONE("movnti %%rbx,(%%rsi); mfence"),
    SSI_ONE("mov %%rsi,%%rax; shr %%rax; cmp 0(,%%rax,2),%%rbx; mov $0,%%eax")};

void Instructions() {
  static std::uint64_t seed = 0;
  alignas(64) static char own[kPage];
  constexpr std::size_t kUsed[] = {0, 8, 0x110};
  guest::Compute(10);
  for (const Instruction& instruction : kInstructions) {
    State here{};
    guest::Fill(here.data(), sizeof here, ++seed * 16);
    here[6] &= 0x8d5;
    State there = here;
    auto word = [](char* memory, std::size_t at) -> volatile std::uint64_t& {
      return *reinterpret_cast<volatile std::uint64_t*>(memory + at);
    };
    for (const std::size_t at : kUsed) {
      word(own, at) = guest::Mix(seed + at);
      word(shared, at) = guest::Mix(seed + at);
    }
    instruction(here, own);
    instruction(there, shared);
    bool same = here == there;
    for (const std::size_t at : kUsed) {
      same = same && word(own, at) == word(shared, at);
    }
    SSI_EQ(same ? -1 : &instruction - kInstructions, -1);
  }
}

// ---- what takes the process home --------------------------------------------

void Copies() {
  char text[300];
  guest::Fill(text, sizeof text, 5);
  memcpy(shared + 1000, text, sizeof text);
  SSI_TRUE(guest::Holds(shared + 1000, sizeof text, 5));
}

void Calls() {
  int ends[2];
  SSI_OK(pipe(ends));
  shared[2000] = 'a';
  guest::Compute(10);
  SSI_EQ(write(ends[1], shared + 2000, 1), 1);
  guest::Compute(10);
  const iovec part{shared + 2001, 1};
  SSI_EQ(readv(ends[0], &part, 1), 1);
  SSI_EQ(shared[2001], 'a');
  guest::Compute(10);
  SSI_EQ(getrandom(shared + 2100, 16, 0), 16);
  guest::Compute(10);
  SSI_OK(msync(shared, kPage, MS_SYNC));
  SSI_OK(close(ends[0]));
  SSI_OK(close(ends[1]));
}

sigjmp_buf before_fault;

int FaultOf(void (*use)(char*), char* at) {
  struct sigaction action {};
  action.sa_handler = [](int signal) {
    siglongjmp(before_fault, signal);
  };
  for (const int signal : {SIGBUS, SIGSEGV, SIGFPE}) {
    SSI_OK(sigaction(signal, &action, nullptr));
  }
  guest::Compute(10);
  const int signal = sigsetjmp(before_fault, 1);
  if (signal == 0) {
    use(at);
  }
  return signal;
}

// One object twice, a protection that changes, a file that shrinks.
void Faults() {
  const int file = SSI_OK(memfd_create("twice", 0));
  SSI_OK(ftruncate(file, kPage));
  char* one = Map(file);
  char* other = Map(file, PROT_READ);
  const auto store = [](char* at) {
    *static_cast<volatile char*>(at) = 7;
  };
  SSI_EQ(FaultOf(store, one), 0);
  SSI_EQ(*static_cast<volatile char*>(other), 7);
  SSI_EQ(FaultOf(store, other), SIGSEGV);
  guest::Compute(10);
  SSI_OK(mprotect(other, kPage, PROT_READ | PROT_WRITE));
  SSI_EQ(FaultOf(store, other), 0);
  SSI_EQ(FaultOf(
             [](char* at) {
               __asm__ volatile("divl 8(%0)" ::"r"(at) : "rax", "rdx");
             },
             one),
         SIGFPE);
  SSI_OK(ftruncate(file, 0));
  SSI_EQ(FaultOf(store, one), SIGBUS);
  SSI_OK(munmap(one, kPage));
  SSI_OK(munmap(other, kPage));
  SSI_OK(close(file));
}

void SystemV() {
  const int id = SSI_OK(shmget(IPC_PRIVATE, kPage, 0600));
  auto* at = static_cast<volatile char*>(shmat(id, nullptr, 0));
  SSI_OK(shmctl(id, IPC_RMID, nullptr));
  guest::Compute(10);
  *at = 1;
  SSI_EQ(guest::Reap(guest::Fork([at] { *at = 2; })), 0);
  SSI_EQ(*at, 2);
  SSI_OK(shmdt(const_cast<char*>(at)));
  shmid_ds state{};
  SSI_FAILS(shmctl(id, IPC_STAT, &state), EINVAL);
}

// Of threads, whose futexes are private though the memory is not.
void OwnLock() {
  auto* lock = new (shared + 3000) pthread_mutex_t{};
  auto* count = new (shared + 3200) volatile long(0);
  auto work = [&] {
    for (int i = 0; i < 30; ++i) {
      pthread_mutex_lock(lock);
      *count = *count + 1;
      pthread_mutex_unlock(lock);
    }
  };
  guest::Compute(10);
  std::thread other(work);
  work();
  other.join();
  SSI_EQ(*count, 60);
}

void RobustLock() {
  auto* lock = reinterpret_cast<pthread_mutex_t*>(shared + 3400);
  pthread_mutexattr_t how;
  pthread_mutexattr_init(&how);
  pthread_mutexattr_setpshared(&how, PTHREAD_PROCESS_SHARED);
  pthread_mutexattr_setrobust(&how, PTHREAD_MUTEX_ROBUST);
  SSI_EQ(pthread_mutex_init(lock, &how), 0);
  guest::Compute(10);
  guest::Reap(guest::Fork([lock] {
    pthread_mutex_lock(lock);
    guest::Compute(30);
    raise(SIGKILL);
  }));
  SSI_EQ(pthread_mutex_lock(lock), EOWNERDEAD);
  SSI_EQ(pthread_mutex_consistent(lock), 0);
  SSI_EQ(pthread_mutex_unlock(lock), 0);
}

}  // namespace

int main(int argc, char** argv) {
  SSI_EQ(argc, 3);
  // Who has a descriptor could pass it on: such bytes stay at home.
  const int file = SSI_OK(memfd_create("stays", 0));
  SSI_OK(ftruncate(file, kPage));
  shared = Map(std::string(argv[2]) == "followed" ? -1 : file);
  const double seconds = guest::Seconds(argc, argv);
  if (std::string(argv[2]) == "instructions") {
    return guest::Run(seconds, {{"instructions", Instructions}});
  }
  return guest::Run(seconds, {{"copies", Copies},
                              {"calls", Calls},
                              {"faults", Faults},
                              {"System V", SystemV},
                              {"a lock of its own", OwnLock},
                              {"a robust lock", RobustLock}});
}
