// Seeded random steps that create, duplicate, close and limit fds. Prints each
// result, and periodically the whole fd table. Arguments: SEED STEPS.
#include <dirent.h>
#include <fcntl.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include <map>
#include <set>
#include <string>

#include "guest.h"

namespace {

constexpr int kFiles = 5;
constexpr int kMost = 60;  // numbers that the steps use

std::uint64_t random_state = 0;
unsigned Random(unsigned below) {
  random_state = guest::Mix(random_state);
  return static_cast<unsigned>((random_state >> 16) % below);
}

int step = 0;
void Say(const char* what, long first, long second, long result) {
  printf("%d %s %ld %ld: %ld %s\n", step, what, first, second, result,
         result < 0 ? strerrorname_np(errno) : "");
}

// Sometimes none that there can be; never the output.
int AnyNumber() {
  constexpr int kStrange[] = {-1, 1000000, 2147483647, -2147483647 - 1};
  return Random(20) == 0 ? kStrange[Random(4)]
                         : 3 + static_cast<int>(Random(kMost));
}
int AnyFlags(int flag) {
  return Random(2) == 0 ? flag : 0;
}
std::string FileName(unsigned number) {
  return "file-" + std::to_string(number);
}

void Open() {
  const unsigned file = Random(kFiles + 1);  // the last one does not exist
  constexpr int kModes[] = {O_RDONLY, O_RDWR, O_WRONLY | O_APPEND, O_PATH};
  const int flags = kModes[Random(4)] | AnyFlags(O_CLOEXEC);
  Say("open", file, flags, open(FileName(file).c_str(), flags));
}

// Objects that have no name get one by the step that made them.
std::map<std::pair<dev_t, ino_t>, std::string> names;
void Name(int fd, const char* what) {
  struct stat info {};
  if (fd >= 0 && fstat(fd, &info) == 0) {
    names[{info.st_dev, info.st_ino}] = what + std::to_string(step);
  }
}

void MakePair() {
  int ends[2] = {-7, -7};
  const int flags = AnyFlags(O_CLOEXEC) | AnyFlags(O_NONBLOCK);
  const long result = pipe2(ends, flags);
  Say("pipe2", flags, ends[0] * 1000 + ends[1], result);
  Name(ends[0], "pipe");
}

void MakeOther() {
  const int flags = AnyFlags(O_CLOEXEC);
  switch (Random(3)) {
    case 0:
      Say("eventfd", flags, 0, eventfd(1, flags));
      return;
    case 1:
      Say("epoll_create1", flags, 0, epoll_create1(flags));
      return;
    default: {
      const int fd = memfd_create("steps", flags != 0 ? MFD_CLOEXEC : 0);
      Say("memfd_create", flags, 0, fd);
      Name(fd, "memfd");
    }
  }
}

void Double() {
  const int from = AnyNumber();
  const int to = AnyNumber();
  const int flags = AnyFlags(O_CLOEXEC);
  switch (Random(5)) {
    case 0:
      Say("dup", from, 0, dup(from));
      return;
    case 1:
      Say("dup2", from, to, dup2(from, to));
      return;
    case 2:
      Say("dup3", from, to, dup3(from, to, flags));
      return;
    case 3:
      Say("F_DUPFD", from, to, fcntl(from, F_DUPFD, to));
      return;
    default:
      Say("F_DUPFD_CLOEXEC", from, to, fcntl(from, F_DUPFD_CLOEXEC, to));
      return;
  }
}

void CloseRange() {
  const int first = AnyNumber();
  const int last = first + static_cast<int>(Random(12)) - 2;
  constexpr unsigned kFlags[] = {0, CLOSE_RANGE_CLOEXEC, 1U << 7};
  const unsigned flags = kFlags[Random(3)];
  if (first > 0) {
    Say("close_range", first, last,
        syscall(SYS_close_range, first, last, flags));
  }
}

void SetFlags() {
  const int fd = AnyNumber();
  if (Random(2) == 0) {
    Say("F_SETFD", fd, 0, fcntl(fd, F_SETFD, AnyFlags(FD_CLOEXEC)));
  } else {
    Say("F_SETFL", fd, 0, fcntl(fd, F_SETFL, AnyFlags(O_NONBLOCK)));
  }
}

void Limit() {
  rlimit limit{};
  SSI_OK(getrlimit(RLIMIT_NOFILE, &limit));
  limit.rlim_cur = 5 + Random(kMost);
  Say("limit", static_cast<long>(limit.rlim_cur), 0,
      setrlimit(RLIMIT_NOFILE, &limit));
}

// All that a program can learn of its table.
void Table() {
  for (int fd = 0; fd < kMost + 10; ++fd) {
    const int flags = fcntl(fd, F_GETFD);
    if (flags < 0 || fd < 3) {
      continue;
    }
    struct stat info {};
    SSI_OK(fstat(fd, &info));
    const std::string& name = names[{info.st_dev, info.st_ino}];
    printf(" %d:%s,%d,%o,%ld", fd, name.c_str(), flags, fcntl(fd, F_GETFL),
           static_cast<long>(lseek(fd, 0, SEEK_CUR)));
  }
  if (DIR* directory = opendir("/proc/self/fd")) {
    std::set<int> numbers;
    while (const dirent* entry = readdir(directory)) {
      if (entry->d_name[0] != '.') {
        numbers.insert(atoi(entry->d_name));
      }
    }
    closedir(directory);
    printf("; /proc/self/fd:");
    for (const int number : numbers) {
      printf(" %d", number);
    }
  }
  printf("\n");
}

void Step() {
  switch (Random(16)) {
    case 0:
    case 1:
    case 2:
    case 3:
      Open();
      return;
    case 4:
      MakePair();
      return;
    case 5:
    case 6:
      MakeOther();
      return;
    case 7:
      SetFlags();
      return;
    case 8:
      CloseRange();
      return;
    case 9: {  // seen through every duplicate
      const int fd = AnyNumber();
      const int by = static_cast<int>(Random(10));
      Say("lseek", fd, by, lseek(fd, by, SEEK_CUR));
      return;
    }
    case 10:
      if (Random(10) == 0) {
        Limit();
      }
      return;
    case 11:
    case 12: {
      const int fd = AnyNumber();
      Say("close", fd, 0, close(fd));
      return;
    }
    default:
      Double();
      return;
  }
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 3) {
    return 64;
  }
  random_state = strtoull(argv[1], nullptr, 10);
  const int steps = atoi(argv[2]);
  SSI_OK(syscall(SYS_close_range, 3, ~0U, 0));
  char directory[] = "steps.XXXXXX";
  SSI_TRUE(mkdtemp(directory) != nullptr);
  SSI_OK(chdir(directory));
  for (unsigned file = 0; file < kFiles; ++file) {
    const int fd = SSI_OK(creat(FileName(file).c_str(), 0600));
    struct stat info {};
    SSI_OK(fstat(fd, &info));
    names[{info.st_dev, info.st_ino}] = FileName(file);
    SSI_OK(close(fd));
  }
  for (step = 1; step <= steps; ++step) {
    Step();
    if (step % 200 == 0) {
      Table();
    }
    if (step % 20 == 0) {  // time for a move
      guest::Pace(4);
    }
  }
  for (unsigned file = 0; file < kFiles; ++file) {
    SSI_OK(unlink(FileName(file).c_str()));
  }
  SSI_OK(chdir(".."));
  SSI_OK(rmdir(directory));
  puts("end");
}
