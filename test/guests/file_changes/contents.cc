// Operations on the contents of files, through short-lived and long-lived file
// descriptors and mappings.
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <utility>

#include "state.h"

namespace file_changes {
namespace {

constexpr unsigned kSpan = 12'000;  // of offsets and lengths

// Returns a regular file, or -1.
int Open(State& s, int flags) {
  const Path path = s.RandomPathAt('f');
  s.Observe("flags", flags);
  flags |= O_NONBLOCK | O_CLOEXEC;  // it may be a FIFO
  const int fd =
      path.directory == AT_FDCWD && s.Below(2) == 0
          ? static_cast<int>(syscall(SYS_open, path.c_str(), flags, 0644))
          : openat(path.directory, path.c_str(), flags | O_CLOEXEC, 0640);
  struct stat status {};
  if (s.Observe("open", fd < 0 ? -1 : fstat(fd, &status)) &&
      !S_ISREG(status.st_mode)) {
    close(fd);
    return -1;
  }
  return fd;
}

int OpenForWriting(State& s) {
  int flags = s.OneOf({O_RDWR, O_WRONLY});
  flags |=
      s.OneOf({0, O_CREAT, O_CREAT, O_CREAT | O_NOFOLLOW, O_CREAT | O_EXCL});
  return Open(s, flags | s.OneOf({0, O_APPEND, O_TRUNC}));
}

int& Held(State& s) {
  const unsigned slot = s.Below(s.files.size());
  s.trace += " fd" + std::to_string(slot);
  return s.files[slot];
}

void Modify(State& s, int fd) {
  if (fd < 0) {
    return;
  }
  std::string bytes = s.Bytes();
  off_t offset = s.Below(kSpan);
  const std::array<iovec, 2> parts = {
      {{bytes.data(), bytes.size() / 2}, {bytes.data(), bytes.size()}}};
  switch (s.Below(10)) {
    case 0:
      s.Observe("pwrite", pwrite(fd, bytes.data(), bytes.size(), offset));
      break;
    case 1:
      s.Observe("writev", writev(fd, parts.data(), parts.size()));
      break;
    case 2:
      s.Observe("ftruncate", ftruncate(fd, offset));
      break;
    case 3:
      s.Observe(
          "fallocate",
          fallocate(fd,
                    s.OneOf({0, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE}),
                    offset, kSpan / 2));
      break;
    case 4:
      if (const int from = Open(s, O_RDONLY); from >= 0) {
        s.Observe("copy_file_range",
                  copy_file_range(from, nullptr, fd, &offset, bytes.size(), 0));
        close(from);
      }
      break;
    case 5:
      s.Observe("lseek", lseek(fd, offset, SEEK_SET));
      [[fallthrough]];
    default:
      s.Observe("write", write(fd, bytes.data(), bytes.size()));
  }
}

void WriteOnce(State& s) {
  if (const int fd = OpenForWriting(s); fd >= 0) {
    Modify(s, fd);
    close(fd);
  }
}

void Read(State& s) {
  if (const int fd = Open(s, O_RDONLY); fd >= 0) {
    s.ObserveContents(fd);
    close(fd);
  }
}

void Hold(State& s) {
  const int fd = s.Below(5) == 0 ? Open(s, O_RDONLY) : OpenForWriting(s);
  close(std::exchange(Held(s), fd));
}

void UseHeld(State& s) {
  int& fd = Held(s);
  if (fd < 0) {
    fd = OpenForWriting(s);
  }
  if (fd >= 0) {
    Modify(s, fd);
    s.ObserveContents(fd);
  }
}

void Duplicate(State& s) {
  const int from = Held(s);
  int& to = Held(s);
  if (from >= 0) {
    to = to < 0 ? fcntl(from, F_DUPFD_CLOEXEC, 20) : dup2(from, to);
  }
}

void ToggleAppend(State& s) {
  const int fd = Held(s);
  s.Observe("fcntl", fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) ^ O_APPEND));
}

void Truncate(State& s) {
  const Path path = s.RandomPath('f');
  struct stat status {};
  if (s.Below(2) == 0 ||
      (stat(path.c_str(), &status) == 0 && S_ISFIFO(status.st_mode))) {
    s.Observe("truncate", truncate(path.c_str(), s.Below(kSpan)));
  } else {
    const int fd = static_cast<int>(syscall(SYS_creat, path.c_str(), 0600));
    s.Observe("creat", fd < 0 ? -1 : close(fd));
  }
}

void LinkTmpfile(State& s) {
  const int fd =
      open(s.CommonDirectory().c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
  if (fd < 0) {
    s.Observe("open", fd);
    return;
  }
  Modify(s, fd);
  const Path to = s.RandomPathAt('f');
  s.Observe("linkat",
            linkat(AT_FDCWD, ("/proc/self/fd/" + std::to_string(fd)).c_str(),
                   to.directory, to.c_str(), AT_SYMLINK_FOLLOW));
  Modify(s, fd);
  close(fd);
}

// Closes `fd`, so that only the mapping refers to the file.
char* MapAndClose(State& s, int fd) {
  if (fd < 0) {
    return nullptr;
  }
  s.Observe("ftruncate", ftruncate(fd, kSpan));
  void* area = mmap(nullptr, kSpan, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  close(fd);
  return s.Observe("mmap", area == MAP_FAILED ? -1 : 0)
             ? static_cast<char*>(area)
             : nullptr;
}

void Increment(State& s, char* area) {
  const unsigned offset = s.Below(3) * 4096;
  s.Observe("byte", static_cast<unsigned char>(++area[offset]));
}

void MapOnce(State& s) {
  if (char* area = MapAndClose(s, Open(s, O_RDWR))) {
    Increment(s, area);
    munmap(area, kSpan);
  }
}

// No other operation names these files: it could truncate them.
void UseMapping(State& s) {
  if (s.mapping == nullptr) {
    const std::string path = s.CommonDirectory() + s.owner + "mapped";
    s.trace += " " + path;
    s.mapping =
        MapAndClose(s, open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0644));
  } else if (s.Below(4) == 0) {
    munmap(std::exchange(s.mapping, nullptr), kSpan);
  } else {
    Increment(s, s.mapping);
  }
}

// Some lines equal the neighbour's.
void WriteLine(State& s, int fd) {
  const std::string line =
      s.Below(3) == 0 ? "converged\n"
                      : s.owner + " " + std::to_string(s.Below(1 << 30)) + "\n";
  s.Observe("write", write(fd, line.data(), line.size()));
}

void Print(State& s) {
  WriteLine(s, STDOUT_FILENO);
}

void AppendToLog(State& s) {
  if (s.log < 0) {
    s.log = open("log", O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0644);
  }
  WriteLine(s, s.log);
  if (s.Below(3) == 0) {
    close(std::exchange(s.log, -1));
  }
}

// The database counts the transactions of the job ("j") and of the neighbour.
void Transact(State& s) {
  const int fd = open("database", O_RDWR | O_CLOEXEC);
  if (fd < 0) {
    s.Observe("open", fd);
    return;
  }
  std::array<long, 2> counts{};
  s.Observe("lock", lockf(fd, F_LOCK, 0));
  s.Observe("pread", pread(fd, counts.data(), sizeof counts, 0));
  s.Observe("count", ++counts[s.owner == "j" ? 0 : 1]);
  s.Observe("pwrite", pwrite(fd, counts.data(), sizeof counts, 0));
  if (s.Below(2) == 0) {
    s.Observe("unlock", lockf(fd, F_ULOCK, 0));
  }
  close(fd);
}

}  // namespace

std::vector<Operation> ContentOperations() {
  return {{"write", 9, WriteOnce},   {"read", 5, Read},
          {"hold", 3, Hold},         {"held", 6, UseHeld},
          {"dup", 1, Duplicate},     {"setfl", 1, ToggleAppend},
          {"truncate", 2, Truncate}, {"tmpfile", 1, LinkTmpfile},
          {"map", 1, MapOnce},       {"mapping", 2, UseMapping},
          {"print", 4, Print},       {"log", 4, AppendToLog},
          {"database", 1, Transact}};
}

}  // namespace file_changes
