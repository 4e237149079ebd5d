// Makes enough file calls to enable the fast path in a shared directory, and
// checks that the program cannot notice it.
//
// usage: fast_path_calls SECONDS
#include <fcntl.h>
#include <link.h>
#include <pthread.h>
#include <signal.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <ucontext.h>

#include <atomic>
#include <string>
#include <thread>
#include <vector>

#include "guest.h"

namespace {

// Each effect shows if it is made twice, or not at all.
void Round(const char* name) {
  const int file = SSI_OK(open(name, O_RDWR | O_CREAT | O_EXCL, 0640));
  SSI_EQ(write(file, "abcdef", 6), 6);
  SSI_EQ(lseek(file, -4, SEEK_CUR), 2);
  char text[3] = {};
  SSI_EQ(read(file, text, 2), 2);
  SSI_EQ(strcmp(text, "cd"), 0);
  struct stat by_file {};
  struct stat by_name {};
  SSI_OK(fstat(file, &by_file));
  SSI_OK(close(file));
  SSI_OK(stat(name, &by_name));
  SSI_TRUE(by_name.st_size == 6 && by_name.st_ino == by_file.st_ino &&
           by_name.st_uid == geteuid());
  SSI_OK(unlink(name));
  SSI_FAILS(access(name, F_OK), ENOENT);
  SSI_OK(mkdir(name, 0700));
  SSI_OK(rmdir(name));
}

void Warm() {
  for (int i = 0; i < 20; ++i) {
    Round("warm");
  }
}

// ---- signals ----------------------------------------------------------------

std::vector<std::pair<std::uint64_t, std::uint64_t>> own_code;
std::atomic<int> signals_left{0};

void OnTimer(int, siginfo_t*, void* context) {
  const auto& registers = static_cast<ucontext_t*>(context)->uc_mcontext.gregs;
  const auto ip = static_cast<std::uint64_t>(registers[REG_RIP]);
  bool is_own = false;
  for (const auto& [start, size] : own_code) {
    is_own |= ip - start < size;
  }
  SSI_TRUE(is_own);
  for (int i = 0; i < REG_RIP; ++i) {  // where the runtime has its pages
    SSI_TRUE(static_cast<std::uint64_t>(registers[i]) >> 24 != 0x300000);
  }
  const int error = errno;
  if (--signals_left == 0) {
    const itimerval off{};
    setitimer(ITIMER_REAL, &off, nullptr);
  } else if (signals_left % 4 == 0) {
    Round("in-handler");
  }
  errno = error;
}

void Signals() {
  own_code.clear();
  dl_iterate_phdr(
      [](dl_phdr_info* info, std::size_t, void*) {
        for (int i = 0; i < info->dlpi_phnum; ++i) {
          own_code.emplace_back(info->dlpi_addr + info->dlpi_phdr[i].p_vaddr,
                                info->dlpi_phdr[i].p_memsz);
        }
        return 0;
      },
      nullptr);
  struct sigaction action {};
  action.sa_sigaction = OnTimer;
  action.sa_flags = SA_SIGINFO;
  SSI_OK(sigaction(SIGALRM, &action, nullptr));
  for (const long micros : {100, 1500}) {
    Warm();
    signals_left = 150;
    const itimerval every{{0, micros}, {0, micros}};
    SSI_OK(setitimer(ITIMER_REAL, &every, nullptr));
    while (signals_left > 0) {
      Round("beside");
    }
  }
}

// The kernel takes its action from a thread that blocks the signal of a fault.
void BadPointers() {
  struct sigaction action {};
  action.sa_handler = [](int) {
    _exit(3);
  };
  SSI_OK(sigaction(SIGSEGV, &action, nullptr));
  char* const none = static_cast<char*>(
      mmap(nullptr, 4096, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0));
  sigset_t faults;
  sigemptyset(&faults);
  sigaddset(&faults, SIGSEGV);
  for (const int how : {SIG_BLOCK, SIG_UNBLOCK}) {
    SSI_OK(sigprocmask(how, &faults, nullptr));
    Warm();
    struct stat info {};
    SSI_FAILS(stat(none, &info), EFAULT);
    SSI_FAILS(stat(".", reinterpret_cast<struct stat*>(none)), EFAULT);
    SSI_FAILS(open(none, O_RDONLY), EFAULT);
    struct sigaction now {};
    SSI_OK(sigaction(SIGSEGV, nullptr, &now));
    SSI_TRUE(now.sa_handler == action.sa_handler);
  }
  SSI_OK(munmap(none, 4096));
}

// ---- numbers ----------------------------------------------------------------

int OpenOne() {
  return SSI_OK(open("one", O_RDWR | O_CREAT | O_CLOEXEC, 0600));
}

void Numbers() {
  Warm();
  int ends[2];
  const int first = OpenOne();
  SSI_OK(pipe(ends));
  SSI_TRUE(ends[0] == first + 1 && ends[1] == first + 2);
  Warm();
  SSI_EQ(OpenOne(), first + 3);
  SSI_EQ(OpenOne(), first + 4);
  SSI_EQ(write(first + 4, "abc", 3), 3);
  SSI_OK(close(first + 3));
  SSI_OK(close(ends[0]));
  SSI_EQ(OpenOne(), first + 1);
  SSI_EQ(dup(first + 4), first + 3);
  SSI_EQ(lseek(first + 3, 0, SEEK_CUR), 3);
  SSI_EQ(fcntl(first + 4, F_GETFD), FD_CLOEXEC);
  for (int number = first; number <= first + 4; ++number) {
    SSI_OK(close(number));
  }
  SSI_FAILS(close(first + 4), EBADF);
  rlimit before{};
  SSI_OK(getrlimit(RLIMIT_NOFILE, &before));
  const rlimit few{static_cast<rlim_t>(first + 1), before.rlim_max};
  SSI_OK(setrlimit(RLIMIT_NOFILE, &few));
  Warm();
  SSI_EQ(OpenOne(), first);
  SSI_FAILS(open("one", O_RDONLY), EMFILE);
  SSI_OK(close(first));
  SSI_OK(setrlimit(RLIMIT_NOFILE, &before));
  SSI_OK(unlink("one"));
}

// Those that the runtime uses where the program computes.
void HighNumbers() {
  for (const int number : {999, 1000, 1016, 1022, 1023}) {
    Warm();
    const int file = OpenOne();
    SSI_EQ(dup2(file, number), number);
    Warm();
    SSI_EQ(pwrite(number, "x", 1, 0), 1);
    void* mapped = mmap(nullptr, 1, PROT_READ, MAP_PRIVATE, number, 0);
    SSI_EQ(*static_cast<char*>(mapped), 'x');
    SSI_OK(munmap(mapped, 1));
    SSI_OK(syscall(SYS_close_range, file, ~0U, 0));
  }
  SSI_OK(unlink("one"));
}

bool IsLocked() {
  return guest::Reap(guest::Fork([] {
           flock lock{F_WRLCK, SEEK_SET, 0, 1, 0};
           _exit(fcntl(OpenOne(), F_SETLK, &lock) == 0 ? 0 : 1);
         })) != 0;
}

// An open leaves them, the close of any descriptor of the file ends them.
void Locks() {
  const int file = OpenOne();
  flock lock{F_WRLCK, SEEK_SET, 0, 1, 0};
  SSI_OK(fcntl(file, F_SETLK, &lock));
  Warm();
  const int other = OpenOne();
  SSI_TRUE(IsLocked());
  Warm();
  SSI_OK(close(OpenOne()));
  SSI_TRUE(!IsLocked());
  SSI_OK(close(other));
  SSI_OK(close(file));
  SSI_OK(unlink("one"));
}

// ---- children and threads ---------------------------------------------------

void Children() {
  Warm();
  const int file = OpenOne();
  SSI_OK(unlink("one"));
  SSI_EQ(write(file, "a", 1), 1);
  SSI_EQ(guest::Reap(guest::Fork([file] {
           Warm();
           SSI_EQ(write(file, "b", 1), 1);
         })),
         0);
  Warm();
  const int out = SSI_OK(open("out", O_RDWR | O_CREAT, 0600));
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, out, 1);
  posix_spawn_file_actions_addopen(&actions, 0, "out", O_RDONLY, 0);
  char echo[] = "echo";
  char* const words[] = {echo, nullptr};
  pid_t child = 0;
  SSI_EQ(posix_spawnp(&child, echo, &actions, nullptr, words, environ), 0);
  posix_spawn_file_actions_destroy(&actions);
  SSI_EQ(guest::Reap(child), 0);
  Warm();
  SSI_EQ(lseek(file, 0, SEEK_CUR), 2);
  SSI_EQ(lseek(out, 0, SEEK_CUR), 1);
  SSI_OK(close(file));
  SSI_OK(close(out));
  SSI_OK(unlink("out"));
}

struct Unwound {
  std::atomic<bool>& flag;
  ~Unwound() { flag = true; }
};

void* ReadForEver(void* flag) {
  [[maybe_unused]] const Unwound unwound{
      *static_cast<std::atomic<bool>*>(flag)};
  for (char byte = 0;;) {
    struct stat info {};
    SSI_OK(stat("one", &info));
    SSI_EQ(pread(100, &byte, 1, 0), 0);
  }
}

void Threads() {
  const int file = OpenOne();
  SSI_OK(dup2(file, 100));
  std::atomic<bool> unwound{false};
  pthread_t reader{};
  SSI_EQ(pthread_create(&reader, nullptr, ReadForEver, &unwound), 0);
  std::thread other([] {
    for (int i = 0; i < 40; ++i) {
      Round("other");
    }
  });
  Warm();
  other.join();
  SSI_EQ(pthread_cancel(reader), 0);
  void* result = nullptr;
  SSI_EQ(pthread_join(reader, &result), 0);
  SSI_TRUE(result == PTHREAD_CANCELED && unwound);
  SSI_OK(close(100));
  SSI_OK(close(file));
  SSI_OK(unlink("one"));
}

// ---- names that lead elsewhere ----------------------------------------------

void WaysOut() {
  SSI_OK(symlink("/etc/passwd", "absolute"));
  SSI_OK(symlink("../../../../../../../../../etc", "up"));
  SSI_OK(symlink("/", "root"));
  SSI_OK(mkfifo("pipe", 0600));
  Warm();
  struct stat want {};
  struct stat found {};
  SSI_OK(stat("/etc/passwd", &want));
  for (const char* name : {"absolute", "up/passwd", "root/etc/passwd"}) {
    SSI_OK(stat(name, &found));
    SSI_TRUE(found.st_ino == want.st_ino && found.st_dev == want.st_dev);
    SSI_OK(close(SSI_OK(open(name, O_RDONLY))));
  }
  const int root = SSI_OK(open("root", O_RDONLY | O_DIRECTORY));
  SSI_OK(faccessat(root, "etc", F_OK, 0));
  SSI_OK(close(root));
  Warm();
  SSI_FAILS(open("pipe", O_WRONLY | O_NONBLOCK), ENXIO);
  const mode_t before = umask(027);
  Warm();
  SSI_OK(mkdir("masked", 0777));
  SSI_OK(stat("masked", &found));
  SSI_EQ(found.st_mode & 0777, 0750);
  umask(before);
  for (const char* name : {"absolute", "up", "root", "pipe", "masked"}) {
    SSI_OK(remove(name));
  }
}

}  // namespace

int main(int argc, char** argv) {
  return guest::RunInDirectory(guest::Seconds(argc, argv),
                               {{"signals", Signals},
                                {"bad pointers", BadPointers},
                                {"numbers", Numbers},
                                {"high numbers", HighNumbers},
                                {"locks", Locks},
                                {"children", Children},
                                {"threads", Threads},
                                {"ways out", WaysOut}});
}
