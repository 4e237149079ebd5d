// Seeded random steps on open files, each of which prints its result: offsets
// shared by duplicates and children, copies between files, and lock ranges.
//
// usage: file_steps [-r] SEED STEPS [ME OF]
//
// -r: files are mostly read, and are open for writing only briefly.
// ME is the index, from 0, among OF processes that take turns in one directory.
// Each passes the turn through the FIFO turn-NEXT, which the caller keeps open.
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/uio.h>

#include <string>
#include <utility>

#include "guest.h"

namespace {

constexpr unsigned kFiles = 4;
constexpr unsigned kNumbers = 12;  // from 3 on
constexpr std::size_t kMost = 9000;

std::uint64_t random_state = 0;
unsigned Random(unsigned below) {
  random_state = guest::Mix(random_state);
  return static_cast<unsigned>((random_state >> 16) % below);
}

char bytes[kMost];

std::uint64_t SumOf(const char* data, long size) {
  std::uint64_t sum = 0;
  for (long i = 0; i < size; ++i) {
    sum = guest::Mix(sum ^ static_cast<unsigned char>(data[i]));
  }
  return sum % 100'000;
}

int step = 0;
bool mostly_reads = false;
void Say(const char* what, long first, long second, long result,
         std::uint64_t sum = 0) {
  printf("%d %s %ld %ld: %ld %s %lu\n", step, what, first, second, result,
         result < 0 ? strerrorname_np(errno) : "", sum);
}
void SayData(const char* what, int fd, long size, long result) {
  Say(what, fd, size, result, SumOf(bytes, result));
}

int AnyNumber() {
  return 3 + static_cast<int>(Random(kNumbers));
}
std::string FileName(unsigned number) {
  return "data-" + std::to_string(number);
}

void Open() {
  constexpr int kModes[] = {
      O_RDONLY, O_RDWR, O_RDWR, O_WRONLY, O_RDWR | O_APPEND, O_RDWR | O_TRUNC};
  const unsigned file = Random(kFiles);
  const int flags = mostly_reads ? O_RDONLY : kModes[Random(6)];
  const int fd = open(FileName(file).c_str(), flags | O_CREAT, 0600);
  Say("open", file, flags, fd);
  if (fd >= 3 + static_cast<int>(kNumbers)) {
    SSI_OK(close(fd));
  }
}

void Transfer() {
  const int fd = AnyNumber();
  const std::size_t size = Random(kMost);
  const long at = Random(20'000);
  const bool writes = !mostly_reads && Random(2) == 0;
  if (writes) {
    guest::Fill(bytes, size, static_cast<std::uint64_t>(step));
  } else {
    memset(bytes, 0, size);
  }
  iovec parts[] = {{bytes, size / 3}, {bytes + size / 3, size - size / 3}};
  switch (Random(6) + (writes ? 6 : 0)) {
    case 0:
    case 1:
    case 2:
      SayData("read", fd, static_cast<long>(size), read(fd, bytes, size));
      return;
    case 3:
      SayData("pread", fd, at, pread(fd, bytes, size, at));
      return;
    case 4:
      SayData("readv", fd, static_cast<long>(size), readv(fd, parts, 2));
      return;
    case 5:
      SayData("preadv2", fd, at, preadv2(fd, parts, 2, -1, 0));
      return;
    case 9:
      Say("pwrite", fd, at, pwrite(fd, bytes, size, at));
      return;
    case 10:
      Say("writev", fd, static_cast<long>(size), writev(fd, parts, 2));
      return;
    case 11:
      Say("pwritev", fd, at, pwritev(fd, parts, 2, at));
      return;
    default:
      Say("write", fd, static_cast<long>(size), write(fd, bytes, size));
      return;
  }
}

void MoveData() {
  const int from = AnyNumber();
  const int to = AnyNumber();
  const std::size_t size = Random(kMost);
  off_t at = Random(5000);
  off_t* const given = Random(2) == 0 ? &at : nullptr;
  if (Random(2) == 0) {
    Say("sendfile", from, to, sendfile(to, from, given, size),
        static_cast<std::uint64_t>(at));
  } else {
    Say("copy_file_range", from, to,
        copy_file_range(from, given, to, nullptr, size, 0),
        static_cast<std::uint64_t>(at));
  }
}

void Seek() {
  constexpr int kFrom[] = {SEEK_SET, SEEK_CUR, SEEK_END};
  const int fd = AnyNumber();
  const long by = static_cast<long>(Random(10'000)) - 3000;
  Say("lseek", fd, by, lseek(fd, by, kFrom[Random(3)]));
}

void Lock() {
  struct flock lock {};
  lock.l_type = F_WRLCK;
  lock.l_whence = SEEK_CUR;
  lock.l_start = static_cast<long>(Random(100)) - 30;
  lock.l_len = 10;
  const int fd = AnyNumber();
  Say("lock", fd, lock.l_start, fcntl(fd, F_SETLK, &lock));
}

void Change() {
  const int fd = AnyNumber();
  switch (Random(6)) {
    case 0:
      Say("ftruncate", fd, 0, ftruncate(fd, Random(15'000)));
      return;
    case 1:
      Say("F_SETFL", fd, 0, fcntl(fd, F_SETFL, Random(2) == 0 ? O_APPEND : 0));
      return;
    case 2:
      Say("fsync", fd, 0, fsync(fd));
      return;
    case 3:
      Say("fallocate", fd, 0, fallocate(fd, 0, Random(5000), 1 + Random(5000)));
      return;
    case 4: {
      const unsigned from = Random(kFiles);
      const unsigned to = Random(kFiles);
      Say("rename", from, to,
          rename(FileName(from).c_str(), FileName(to).c_str()));
      return;
    }
    default: {
      struct stat info {};
      Say("fstat", fd, 0, fstat(fd, &info) == 0 ? info.st_size : -1);
      return;
    }
  }
}

void Map() {
  const int fd = AnyNumber();
  struct stat info {};
  if (fstat(fd, &info) != 0 || info.st_size < 100) {
    return;
  }
  void* const at = mmap(nullptr, 100, PROT_READ, MAP_PRIVATE, fd, 0);
  if (at == MAP_FAILED) {
    Say("mmap", fd, 0, -1);
    return;
  }
  Say("mmap", fd, 0, 0, SumOf(static_cast<char*>(at), 100));
  SSI_OK(munmap(at, 100));
}

// A child reads and writes on with the same positions.
void Fork() {
  const int fd = AnyNumber();
  fflush(stdout);
  const pid_t child = SSI_OK(fork());
  if (child == 0) {
    const long n = read(fd, bytes, 700);
    _exit(static_cast<int>(SumOf(bytes, n) % 100) +
          (write(fd, "child", 5) == 5 ? 100 : 0));
  }
  int status = 0;
  SSI_EQ(waitpid(child, &status, 0), child);
  Say("fork", fd, status, lseek(fd, 0, SEEK_CUR));
}

// A duplicate that has been on its way through a socket.
void Pass() {
  const int fd = AnyNumber();
  int pair[2];
  if (fcntl(fd, F_GETFD) < 0 || socketpair(AF_UNIX, SOCK_DGRAM, 0, pair) != 0) {
    return;
  }
  char data = 'x';
  iovec part{&data, 1};
  alignas(cmsghdr) char control[CMSG_SPACE(sizeof(int))] = {};
  msghdr message{};
  message.msg_iov = &part;
  message.msg_iovlen = 1;
  message.msg_control = control;
  message.msg_controllen = sizeof control;
  cmsghdr* const header = CMSG_FIRSTHDR(&message);
  header->cmsg_level = SOL_SOCKET;
  header->cmsg_type = SCM_RIGHTS;
  header->cmsg_len = CMSG_LEN(sizeof fd);
  memcpy(CMSG_DATA(header), &fd, sizeof fd);
  const long sent = sendmsg(pair[0], &message, 0);
  int got = -1;
  if (sent == 1 && recvmsg(pair[1], &message, 0) == 1) {
    memcpy(&got, CMSG_DATA(CMSG_FIRSTHDR(&message)), sizeof got);
    const long n = read(got, bytes, 50);
    SayData("passed", fd, got, n);
    SSI_OK(close(got));
  }
  Say("pass", fd, sent, lseek(fd, 0, SEEK_CUR));
  SSI_OK(close(pair[0]));
  SSI_OK(close(pair[1]));
}

void Double() {
  const int from = AnyNumber();
  const int to = AnyNumber();
  if (Random(2) == 0) {
    Say("dup2", from, to, dup2(from, to));
  } else if (const int made = dup(from);
             made < 3 + static_cast<int>(kNumbers)) {
    Say("dup", from, 0, made);
  } else {
    SSI_OK(close(made));
  }
}

// For files that are mostly read: nodes cache no smaller file.
constexpr long kLarge = 70'000;

// One change of a file, which is closed at once.
void Edit() {
  const std::string name = FileName(Random(kFiles));
  const std::size_t size = Random(kMost);
  if (Random(4) == 0) {
    const long to = kLarge + static_cast<long>(size);
    Say("truncate", to, 0, truncate(name.c_str(), to));
    return;
  }
  const int mode = Random(2) == 0 ? O_APPEND : 0;
  const int fd = SSI_OK(open(name.c_str(), O_WRONLY | O_CREAT | mode, 0600));
  if (lseek(fd, 0, SEEK_END) < kLarge) {
    SSI_OK(ftruncate(fd, kLarge));
  }
  lseek(fd, static_cast<long>(Random(20'000)), SEEK_SET);
  guest::Fill(bytes, size, static_cast<std::uint64_t>(step));
  Say("edit", mode, static_cast<long>(size), write(fd, bytes, size));
  SSI_OK(close(fd));
}

void Step() {
  const unsigned kind = Random(100);
  if (mostly_reads && kind >= 68 && kind < 88) {
    kind < 70   ? MoveData()
    : kind < 72 ? Map()
    : kind < 78 ? Edit()
                : Transfer();
    // NOLINTNEXTLINE(bugprone-branch-clone): one branch for each range
  } else if (mostly_reads && kind >= 98 && Random(10) != 0) {
    Seek();
  } else if (kind < 15) {
    Open();
  } else if (kind < 60) {
    Transfer();
  } else if (kind < 67) {
    Seek();
  } else if (kind < 73) {
    MoveData();
  } else if (kind < 82) {
    Change();
  } else if (kind < 85) {
    Lock();
  } else if (kind < 88) {
    Map();
  } else if (kind < 94) {
    const int fd = AnyNumber();
    Say("close", fd, 0, close(fd));
  } else if (kind < 98) {
    Double();
  } else if (kind < 99) {
    Pass();
  } else if (Random(3) == 0) {
    Fork();
  }
}

// Of the steps that several processes make.
struct Turns {
  std::uint64_t seed;
  int me;
  int all;

  // Who makes the next step; what is random in it depends on nothing else.
  [[nodiscard]] int Begin() const {
    random_state = guest::Mix(seed) + static_cast<std::uint64_t>(step);
    return static_cast<int>(Random(static_cast<unsigned>(all)));
  }
  static int OpenTurn(int whose) {
    return SSI_OK(open(("turn-" + std::to_string(whose)).c_str(), O_RDWR));
  }
  void Make(int steps) const {
    bool mine = false;
    for (step = 1; step <= steps; ++step) {
      const int whose = Begin();
      if (whose == me) {
        if (!std::exchange(mine, true) && step > 1) {
          char turn = 0;
          const int given = OpenTurn(me);
          SSI_EQ(read(given, &turn, 1), 1);
          SSI_OK(close(given));
        }
        Step();
      } else if (std::exchange(mine, false)) {
        const int next = OpenTurn(whose);
        SSI_EQ(write(next, "t", 1), 1);
        SSI_OK(close(next));
      }
    }
  }
};

void ShowFiles() {
  for (unsigned file = 0; file < kFiles; ++file) {
    const int fd = open(FileName(file).c_str(), O_RDONLY);
    long size = 0;
    std::uint64_t sum = 0;
    for (long n = 0; fd >= 0 && (n = read(fd, bytes, sizeof bytes)) > 0;) {
      sum = guest::Mix(sum ^ SumOf(bytes, n));
      size += n;
    }
    Say("file", file, size, fd >= 0 ? 0 : -1, sum % 100'000);
  }
}

}  // namespace

int main(int argc, char** argv) {
  if (argc > 1 && strcmp(argv[1], "-r") == 0) {
    mostly_reads = true;
    --argc;
    ++argv;
  }
  if (argc != 3 && argc != 5) {
    return 64;
  }
  const std::uint64_t seed = strtoull(argv[1], nullptr, 10);
  const int steps = atoi(argv[2]);
  SSI_OK(syscall(SYS_close_range, 3, ~0U, 0));
  if (argc == 5) {
    Turns{seed, atoi(argv[3]), atoi(argv[4])}.Make(steps);
    puts("end");
    return 0;
  }
  random_state = seed;
  char directory[] = "data.XXXXXX";
  SSI_TRUE(mkdtemp(directory) != nullptr);
  SSI_OK(chdir(directory));
  for (step = 1; step <= steps; ++step) {
    Step();
    if (step % 20 == 0) {  // time for a move
      guest::Pace(4);
    }
  }
  ShowFiles();
  SSI_OK(syscall(SYS_close_range, 3, ~0U, 0));
  for (unsigned file = 0; file < kFiles; ++file) {
    (void)unlink(FileName(file).c_str());
  }
  SSI_OK(chdir(".."));
  SSI_OK(rmdir(directory));
  puts("end");
}
