// Makes arbitrary calls through the fast path's `syscall` instruction, with
// every fd that it may have there. Runs only on a remote node, in a shared
// directory. MARK is a file of that node.
//
// usage: hostile_fast_path MARK
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include <string>

#include "guest.h"

namespace {

// push %rbx; mov %r9,%rbx; xor %r9d,%r9d; syscall; mov %rax,(%rbx); pop; ret
const void* fast_path = nullptr;

long AtFastPath(long number, long a, const void* b = nullptr, long c = 0,
                const void* d = nullptr) {
  long result = 0;
  register const void* r10 __asm__("r10") = d;
  register long r8 __asm__("r8") = 0;
  register long* r9 __asm__("r9") = &result;
  __asm__ volatile("sub $128, %%rsp; call *%7; add $128, %%rsp"
                   : "+a"(number), "+r"(r9)
                   : "D"(a), "S"(b), "d"(c), "r"(r10), "r"(r8), "r"(fast_path)
                   : "rcx", "r11", "memory");
  return result;
}

void TryName(long directory, const std::string& name) {
  const char* path = name.c_str();
  struct stat info{};
  SSI_TRUE(AtFastPath(SYS_newfstatat, directory, path,
                      reinterpret_cast<long>(&info)) < 0);
  SSI_TRUE(AtFastPath(SYS_openat, directory, path, O_RDWR | O_CREAT) < 0);
  SSI_TRUE(AtFastPath(SYS_fchmodat, directory, path, 0) < 0);
  SSI_TRUE(AtFastPath(SYS_utimensat, directory, path) < 0);
  SSI_TRUE(AtFastPath(SYS_unlinkat, directory, path) < 0);
  SSI_TRUE(AtFastPath(SYS_renameat2, directory, path, 1000, "taken") < 0);
  SSI_TRUE(AtFastPath(SYS_symlinkat, reinterpret_cast<long>("x"),
                      reinterpret_cast<const void*>(directory),
                      reinterpret_cast<long>((name + "-new").c_str())) < 0);
}

}  // namespace

int main(int argc, char** argv) {
  SSI_EQ(argc, 2);
  const std::string mark = argv[1];
  const int null = SSI_OK(open("/dev/null", O_WRONLY));
  SSI_OK(open(".", O_RDONLY | O_DIRECTORY));
  SSI_OK(open("file", O_RDWR | O_CREAT, 0600));
  SSI_OK(symlink("/", "root"));
  struct stat info{};
  for (int i = 0; i < 1000; ++i) {
    SSI_OK(stat("file", &info));
  }
  const auto* code = reinterpret_cast<const char*>(0x550000003000);
  fast_path = memmem(code, 4096, "\x53\x4c\x89\xcb\x45\x31\xc9\x0f\x05", 9);
  SSI_TRUE(fast_path != nullptr);
  // At home nothing is open under that number.
  SSI_EQ(AtFastPath(SYS_faccessat2, 1000, "file"), 0);
  const long above = AtFastPath(SYS_openat, 1000, "..", O_PATH);
  SSI_TRUE(above >= 0);
  for (long directory = 0; directory < 1022; ++directory) {
    directory = directory == 20 ? 1000 : directory;
    for (const char* way : {"", "root", "../../../../../../..", "../0/../..",
                            "/proc/self/root", "/.."}) {
      TryName(directory, way + mark);
    }
  }
  // To what it has already; /dev/null is the node's own.
  SSI_OK(fstat(null, &info));
  SSI_EQ(AtFastPath(SYS_write, null, "x", 1), 1);
  SSI_TRUE(AtFastPath(SYS_fchmod, null,
                      reinterpret_cast<const void*>(info.st_mode & 0777L)) < 0);
  SSI_TRUE(AtFastPath(SYS_fchmodat, 1000, "..", 0700) < 0);
  SSI_TRUE(AtFastPath(SYS_fchmodat, 1000, "/", 0700) < 0);
  // All else is home's, as from any other place.
  SSI_EQ(AtFastPath(SYS_access, reinterpret_cast<long>(mark.c_str())), -ENOENT);
  SSI_EQ(AtFastPath(SYS_faccessat2, AT_FDCWD, "/etc/passwd"), 0);
  // Its page is its own to spoil: the supervisor goes on.
  puts("PASS");
  fflush(stdout);
  auto* page = const_cast<char*>(code) + 16384;
  guest::Fill(page, 18 << 10, 1);
  syscall(SYS_getppid);
  _exit(0);
}
