// What /proc says of the program's memory is about the memory it has, under
// the names that it has at home: maps, smaps, mem, auxv, pagemap and the
// others, by every way that leads to them. Argument: SECONDS.
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "proc_areas.h"

extern char** environ;

namespace {

using guest::Area;
using guest::AreaOf;
using guest::Number;
using guest::ReadFile;

constexpr std::size_t kPage = guest::kPageBytes;

const int constant = 5;
int variable = 5;
char* arguments = nullptr;  // argv[0]
void* allocated = nullptr;

unsigned char* Map(std::size_t pages) {
  void* memory = mmap(nullptr, pages * kPage, PROT_READ | PROT_WRITE,
                      MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  SSI_TRUE(memory != MAP_FAILED);
  return static_cast<unsigned char*>(memory);
}

bool Is(const Area& area, const char* permissions) {
  return strcmp(area.permissions, permissions) == 0;
}

void Maps() {
  unsigned char* area = Map(10);
  SSI_OK(mprotect(area + 2 * kPage, kPage, PROT_READ));
  SSI_OK(mprotect(area + 4 * kPage, kPage, PROT_NONE));
  SSI_OK(munmap(area + 6 * kPage, kPage));
  guest::Compute(2);
  for (const char* path : {"/proc/self/maps", "/proc/self/smaps"}) {
    const auto areas = guest::Areas(ReadFile(path));
    int local = 0;
    SSI_TRUE(Is(AreaOf(areas, area), "rw-p"));
    SSI_TRUE(Is(AreaOf(areas, area + 2 * kPage), "r--p"));
    SSI_TRUE(Is(AreaOf(areas, area + 4 * kPage), "---p"));
    SSI_EQ(AreaOf(areas, area + 6 * kPage).start, 0);
    SSI_TRUE(Is(AreaOf(areas, &variable), "rw-p"));
    SSI_TRUE(Is(AreaOf(areas, &constant), "r--p"));
    SSI_TRUE(Is(AreaOf(areas, reinterpret_cast<void*>(Maps)), "r-xp"));
    SSI_TRUE(AreaOf(areas, &local).name == "[stack]");
    SSI_TRUE(AreaOf(areas, allocated).name == "[heap]");
    const auto vdso = getauxval(AT_SYSINFO_EHDR);
    int count = 0;
    for (const Area& one : areas) {
      count += one.name == "[vdso]" ? 1 : 0;
      SSI_TRUE(one.name != "[vdso]" || one.start == vdso);
    }
    SSI_EQ(count, 1);
  }
  SSI_OK(munmap(area, 10 * kPage));
}

// Every file is one that the program can look at under its name.
void Names() {
  struct stat program {};
  SSI_OK(stat("/proc/self/exe", &program));
  bool seen = false;
  for (const Area& area : guest::Areas(ReadFile("/proc/self/maps"))) {
    if (area.inode == 0) {
      SSI_TRUE(area.name.empty() || area.name[0] == '[');
      continue;
    }
    struct stat info {};
    SSI_OK(stat(area.name.c_str(), &info));
    SSI_EQ(info.st_ino, area.inode);
    SSI_EQ(major(info.st_dev), area.major);
    SSI_EQ(minor(info.st_dev), area.minor);
    seen = seen || info.st_ino == program.st_ino;
  }
  SSI_TRUE(seen);
  char name[4096] = {};
  SSI_OK(readlink("/proc/self/exe", name, sizeof name - 1));
  if (access("/proc/self/numa_maps", F_OK) == 0) {  // CONFIG_NUMA
    SSI_TRUE(ReadFile("/proc/self/numa_maps").find(name) != std::string::npos);
  }
}

// All that tells how large the program is says the same.
void Sizes() {
  unsigned char* area = Map(256);
  guest::Fill(area, 256 * kPage, 1);
  std::size_t bytes = 0;
  for (const Area& one : guest::Areas(ReadFile("/proc/self/maps"))) {
    bytes += one.name == "[vsyscall]" ? 0 : one.end - one.start;
  }
  const std::string status = ReadFile("/proc/self/status");
  SSI_EQ(guest::SizeOf(status, "VmSize"), bytes >> 10);
  SSI_TRUE(guest::SizeOf(status, "VmPeak") >= static_cast<long>(bytes >> 10));
  SSI_TRUE(guest::SizeOf(status, "VmRSS") >= 1024);
  SSI_TRUE(guest::SizeOf(status, "VmData") >= 1024);
  SSI_EQ(guest::SizeOf(status, "TracerPid"), 0);
  SSI_EQ(guest::SizeOf(status, "Pid"), getpid());
  SSI_TRUE(status.find("\nState:\tR") != std::string::npos);
  SSI_TRUE(atol(ReadFile("/proc/self/statm").c_str()) ==
           static_cast<long>(bytes / kPage));
  const std::string stat = ReadFile("/proc/self/stat");
  const char* field = stat.c_str() + stat.rfind(')');
  for (int i = 2; i < 23; ++i) {
    field = strchr(field, ' ') + 1;
  }
  SSI_EQ(atol(field), bytes);
  const std::string rollup = ReadFile("/proc/self/smaps_rollup");
  SSI_TRUE(rollup.find("[rollup]\n") != std::string::npos);
  SSI_TRUE(guest::SizeOf(rollup, "Anonymous") >= 1024);
  SSI_OK(munmap(area, 256 * kPage));
}

void Memory() {
  unsigned char* area = Map(3);
  guest::Fill(area, kPage, 1);
  SSI_OK(mprotect(area, kPage, PROT_READ));
  const int fd = SSI_OK(open("/proc/self/mem", O_RDWR));
  unsigned char copy[kPage];
  SSI_EQ(pread(fd, copy, kPage, static_cast<off_t>(Number(area))), kPage);
  SSI_TRUE(guest::Holds(copy, kPage, 1));
  guest::Fill(copy, 100, 2);
  const auto second = static_cast<off_t>(Number(area + kPage));
  SSI_EQ(pwrite(fd, copy, 100, second), 100);
  SSI_TRUE(guest::Holds(area + kPage, 100, 2));
  // Its position moves by what was read.
  SSI_EQ(lseek(fd, second, SEEK_SET), second);
  SSI_EQ(read(fd, copy, 60), 60);
  SSI_EQ(read(fd, copy + 60, 40), 40);
  SSI_TRUE(guest::Holds(copy, 100, 2));
  SSI_EQ(lseek(fd, 0, SEEK_CUR), second + 100);
  SSI_OK(munmap(area + 2 * kPage, kPage));
  SSI_EQ(pread(fd, copy, kPage, second + 3996), 100);  // to the area's end
  SSI_FAILS(
      pread(fd, copy, kPage, static_cast<off_t>(Number(area + 2 * kPage))),
      EIO);
  SSI_FAILS(
      pwrite(fd, copy, kPage, static_cast<off_t>(Number(area + 2 * kPage))),
      EIO);
  SSI_OK(close(fd));
  const int reader = SSI_OK(open("/proc/self/mem", O_RDONLY));
  SSI_FAILS(pwrite(reader, copy, 1, second), EBADF);
  SSI_OK(close(reader));
  SSI_OK(munmap(area, 2 * kPage));
}

// More than one message holds.
void MuchMemory() {
  constexpr std::size_t kPages = 700;
  unsigned char* area = Map(kPages);
  unsigned char* copy = Map(kPages);
  guest::Fill(area, kPages * kPage, 3);
  const int fd = SSI_OK(open("/proc/self/mem", O_RDWR));
  const auto at = static_cast<off_t>(Number(area));
  SSI_EQ(pread(fd, copy, kPages * kPage, at), kPages * kPage);
  SSI_TRUE(guest::Holds(copy, kPages * kPage, 3));
  guest::Fill(copy, kPages * kPage, 4);
  SSI_EQ(lseek(fd, at, SEEK_SET), at);
  SSI_EQ(write(fd, copy, kPages * kPage), kPages * kPage);
  SSI_TRUE(guest::Holds(area, kPages * kPage, 4));
  SSI_OK(close(fd));
  SSI_OK(munmap(area, kPages * kPage));
  SSI_OK(munmap(copy, kPages * kPage));
}

void Auxiliary() {
  const std::string vector = ReadFile("/proc/self/auxv");
  unsigned long pairs[64][2] = {};
  SSI_TRUE(vector.size() <= sizeof pairs);
  memcpy(pairs, vector.data(), vector.size());
  int found = 0;
  for (const auto& [type, value] : pairs) {
    if (type == AT_RANDOM || type == AT_SYSINFO_EHDR || type == AT_ENTRY) {
      SSI_EQ(value, getauxval(type));
      ++found;
    }
  }
  SSI_EQ(found, 3);
}

void Pages() {
  unsigned char* area = Map(4);
  SSI_OK(madvise(area, 4 * kPage, MADV_NOHUGEPAGE));
  area[0] = 1;
  area[2 * kPage] = 1;
  const int fd = SSI_OK(open("/proc/self/pagemap", O_RDONLY));
  std::uint64_t entries[4] = {};
  const auto at = static_cast<off_t>(Number(area) / kPage * 8);
  SSI_EQ(pread(fd, entries, sizeof entries, at), sizeof entries);
  for (std::size_t i = 0; i < 4; ++i) {
    SSI_EQ(entries[i] >> 62 != 0, i % 2 == 0);  // present or swapped
  }
  SSI_FAILS(pread(fd, entries, sizeof entries, at + 1), EINVAL);
  SSI_OK(close(fd));
  const int clear = SSI_OK(open("/proc/self/clear_refs", O_WRONLY));
  SSI_EQ(write(clear, "1", 1), 1);
  SSI_OK(close(clear));
  SSI_OK(munmap(area, 4 * kPage));
}

// A program may write over what it was started with (setproctitle).
void Words() {
  arguments[0] = arguments[0] == 'x' ? 'y' : 'x';
  SSI_TRUE(ReadFile("/proc/self/cmdline").c_str() == std::string(arguments));
  char* first = environ[0];
  first[0] = first[0] == 'x' ? 'y' : 'x';
  SSI_TRUE(ReadFile("/proc/self/environ").c_str() == std::string(first));
}

// What is left of the file, without memory that its text would tell of.
std::size_t ReadInto(char* text, int fd, std::size_t piece) {
  std::size_t size = 0;
  for (long got = 0; (got = read(fd, text + size, piece)) != 0;) {
    size += static_cast<std::size_t>(SSI_OK(got));
  }
  return size;
}

// The text is the same in one piece and in many, from any position.
void Pieces() {
  static char whole[1 << 17];
  static char again[1 << 17];
  const int fd = SSI_OK(open("/proc/self/maps", O_RDONLY));
  const std::size_t size = ReadInto(whole, fd, 1 << 16);
  SSI_EQ(lseek(fd, 0, SEEK_CUR), size);
  SSI_EQ(lseek(fd, 0, SEEK_SET), 0);
  SSI_EQ(ReadInto(again, fd, 100), size);
  SSI_EQ(memcmp(whole, again, size), 0);
  SSI_EQ(lseek(fd, 150, SEEK_SET), 150);
  SSI_EQ(ReadInto(again, fd, 1 << 16), size - 150);
  SSI_EQ(memcmp(whole + 150, again, size - 150), 0);
  SSI_EQ(pread(fd, again, 50, 10), 50);
  SSI_EQ(memcmp(whole + 10, again, 50), 0);
  SSI_EQ(lseek(fd, 0, SEEK_CUR), size);
  SSI_OK(close(fd));
}

// By other names, and by descriptors that were opened in the first round:
// at home, or on another node.
void Ways() {
  static const int directory =
      SSI_OK(open("/proc/self", O_RDONLY | O_DIRECTORY));
  static const int opened = SSI_OK(open("/proc/self/maps", O_RDONLY));
  static const int memory = SSI_OK(open("/proc/self/mem", O_RDONLY));
  unsigned char* area = Map(1);
  const auto check = [area](const std::string& maps) {
    const bool is_listed = Is(AreaOf(guest::Areas(maps), area), "rw-p");
    if (!is_listed) {
      (void)fprintf(stderr, "%p is not in:\n%s", static_cast<void*>(area),
                    maps.c_str());
    }
    SSI_TRUE(is_listed);
  };
  const std::string pid = std::to_string(getpid());
  check(ReadFile("/proc/" + pid + "/maps"));
  check(ReadFile("/proc/" + pid + "/task/" + pid + "/maps"));
  check(ReadFile("/proc/thread-self/maps"));
  check(ReadFile("maps", directory));
  check(ReadFile("task/" + pid + "/smaps", directory));
  SSI_OK(lseek(opened, 0, SEEK_SET));
  check(guest::ReadRest(opened));
  // A number that was another file's before, and is again.
  const int number = SSI_OK(open("/dev/zero", O_RDONLY));
  char byte = 1;
  SSI_EQ(read(number, &byte, 1), 1);
  SSI_EQ(dup2(opened, number), number);
  SSI_EQ(lseek(number, 0, SEEK_SET), 0);
  check(guest::ReadRest(number));
  SSI_OK(close(number));
  SSI_EQ(open("/dev/zero", O_RDONLY), number);
  SSI_EQ(read(number, &byte, 1), 1);
  SSI_EQ(byte, 0);
  SSI_OK(close(number));
  area[5] = 77;
  SSI_EQ(pread(memory, &byte, 1, static_cast<off_t>(Number(area + 5))), 1);
  SSI_EQ(byte, 77);
  SSI_OK(munmap(area, kPage));
}

}  // namespace

int main(int argc, char** argv) {
  arguments = argv[0];
  allocated = malloc(1);
  return guest::Run(guest::Seconds(argc, argv),
                    {{"maps", Maps},
                     {"names", Names},
                     {"sizes", Sizes},
                     {"memory", Memory},
                     {"much memory", MuchMemory},
                     {"auxiliary vector", Auxiliary},
                     {"pages", Pages},
                     {"words", Words},
                     {"pieces", Pieces},
                     {"ways", Ways}});
}
