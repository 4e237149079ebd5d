// The changed vdso in this process itself, read by the C library.
#include "process/time/cpu_clocks.h"

#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstring>
#include <thread>
#include <vector>

#include <catch2/catch.hpp>

#include "process/memory/memory.h"
#include "process/memory/vmas.h"

namespace ssi {
namespace {

using namespace std::chrono_literals;

constexpr clockid_t kOwnProcess = -6;  // of clock_getcpuclockid(3)
constexpr clockid_t kOwnThread = -2;

std::int64_t Seconds(clockid_t clock) {
  timespec now{};
  return ::clock_gettime(clock, &now) == 0 ? now.tv_sec : -errno;
}

// This process's vdso, which is again as it was at the end.
class OwnVdso {
 public:
  OwnVdso() {
    auto vmas = ReadVmaRanges(self_);
    REQUIRE(vmas);
    for (const auto& vma : *vmas) {
      if (vma.kind == Vma::Kind::kVdso) {
        at_ = RemoteAddr{vma.start};
        before_.resize(vma.size());
      }
    }
    REQUIRE(ReadMemory(self_, at_, before_));
    code = before_;
  }
  ~OwnVdso() { Write(before_); }
  OwnVdso(const OwnVdso&) = delete;
  OwnVdso& operator=(const OwnVdso&) = delete;
  OwnVdso(OwnVdso&&) = delete;
  OwnVdso& operator=(OwnVdso&&) = delete;

  void Use() const { Write(code); }
  std::vector<std::byte> code;

 private:
  void Write(const std::vector<std::byte>& bytes) const {
    auto memory = MemoryFile::Open(self_);
    CHECK((memory && memory->Write(at_, bytes)));
  }
  HostPid self_{::getpid()};
  RemoteAddr at_{};
  std::vector<std::byte> before_;
};

ProcessImage Used(CpuTime process, CpuTime thread) {
  ProcessImage image;
  image.pid = HomePid{::getpid()};
  image.cpu_elsewhere = process;
  for (int i = 0; i < 100; ++i) {  // more than there is room for
    image.threads.emplace_back().tid = HomePid{1'000'000'000 + i};
  }
  image.threads.emplace_back().tid = image.pid;
  image.threads.back().cpu_elsewhere = thread;
  return image;
}

TEST_CASE("the C library's CPU clocks include time used on other nodes") {
  OwnVdso vdso;
  REQUIRE(AddToCpuClocks(vdso.code, Used({5000s, 2000s}, {300s, 1s})));
  vdso.Use();
  clockid_t thread = 0;
  REQUIRE(::pthread_getcpuclockid(::pthread_self(), &thread) == 0);
  CHECK(Seconds(CLOCK_PROCESS_CPUTIME_ID) / 100 == 70);
  CHECK(Seconds(kOwnProcess) / 100 == 70);
  CHECK(::clock() / CLOCKS_PER_SEC / 100 == 70);
  CHECK(Seconds(CLOCK_THREAD_CPUTIME_ID) / 100 == 3);
  CHECK(Seconds(kOwnThread) / 100 == 3);
  CHECK(Seconds(thread) / 100 == 3);
  std::thread([] { CHECK(Seconds(CLOCK_THREAD_CPUTIME_ID) < 100); }).join();
  // Other clocks, and errors.
  CHECK(std::abs(Seconds(CLOCK_REALTIME) - ::time(nullptr)) <= 1);
  CHECK(Seconds(12345) == -EINVAL);

  REQUIRE(AddToCpuClocks(vdso.code, Used({9000s, 0s}, {0s, 0s})));
  vdso.Use();
  CHECK(Seconds(CLOCK_PROCESS_CPUTIME_ID) / 100 == 90);
  CHECK(Seconds(CLOCK_THREAD_CPUTIME_ID) < 100);
  ClearCpuClockOffsets(vdso.code);
  vdso.Use();
  CHECK(Seconds(CLOCK_PROCESS_CPUTIME_ID) < 100);
}

TEST_CASE("nanoseconds are carried over") {
  OwnVdso vdso;
  REQUIRE(AddToCpuClocks(vdso.code, Used({999'999'999ns, 0s}, {})));
  vdso.Use();
  timespec now{};
  REQUIRE(::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now) == 0);
  CHECK(now.tv_sec >= 1);
  CHECK(now.tv_nsec < 1'000'000'000);
}

TEST_CASE("a child's CPU clocks begin at 0") {
  OwnVdso vdso;
  REQUIRE(AddToCpuClocks(vdso.code, Used({7000s, 0s}, {7000s, 0s})));
  vdso.Use();
  pid_t child = ::fork();
  if (child == 0) {
    ::_exit(Seconds(CLOCK_PROCESS_CPUTIME_ID) == 0 &&
                    Seconds(CLOCK_THREAD_CPUTIME_ID) == 0
                ? 0
                : 1);
  }
  int status = -1;
  REQUIRE(::waitpid(child, &status, 0) == child);
  CHECK(status == 0);
}

// A page like a vdso's, with one function: long (clockid_t, timespec*).
std::vector<std::byte> PageWith(const std::vector<std::uint8_t>& function) {
  std::vector<std::byte> page(4096);
  std::memcpy(page.data(), function.data(), function.size());
  return page;
}

TEST_CASE("the call's arguments may be moved after its number") {
  const std::vector<std::uint8_t> function = GENERATE(
      // mov $228, %eax; syscall; ret
      std::vector<std::uint8_t>{0xb8, 0xe4, 0, 0, 0, 0x0f, 0x05, 0xc3},
      // mov %edi, %r10d; xor %edi, %edi; mov $228, %eax; mov %r10d, %edi; ...
      std::vector<std::uint8_t>{0x41, 0x89, 0xfa, 0x31, 0xff, 0xb8, 0xe4, 0, 0,
                                0, 0x44, 0x89, 0xd7, 0x0f, 0x05, 0xc3},
      // mov %edi, %edx; mov %rsi, %r8; xor %edi, %edi; xor %esi, %esi;
      // mov $228, %eax; mov %edx, %edi; mov %r8, %rsi; ...
      std::vector<std::uint8_t>{0x89, 0xfa, 0x49, 0x89, 0xf0, 0x31, 0xff, 0x31,
                                0xf6, 0xb8, 0xe4, 0,    0,    0,    0x89, 0xd7,
                                0x4c, 0x89, 0xc6, 0x0f, 0x05, 0xc3});
  auto page = PageWith(function);
  REQUIRE(AddToCpuClocks(page, Used({5000s, 2000s}, {})));
  void* code = ::mmap(nullptr, page.size(), PROT_READ | PROT_WRITE,
                      MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  REQUIRE(code != MAP_FAILED);
  std::memcpy(code, page.data(), page.size());
  REQUIRE(::mprotect(code, page.size(), PROT_READ | PROT_EXEC) == 0);
  timespec now{};
  const auto read_clock =
      reinterpret_cast<std::int64_t (*)(clockid_t, timespec*)>(code);
  CHECK(read_clock(CLOCK_PROCESS_CPUTIME_ID, &now) == 0);
  CHECK(now.tv_sec / 100 == 70);
  ::munmap(code, page.size());
}

TEST_CASE("other instructions before the call are not copied") {
  // mov $228, %eax; mov 0(%rip), %edi; syscall; ret
  auto page =
      PageWith({0xb8, 0xe4, 0, 0, 0, 0x8b, 0x3d, 0, 0, 0, 0, 0x0f, 0x05, 0xc3});
  const auto before = page;
  CHECK_FALSE(AddToCpuClocks(page, {}));
  CHECK(page == before);
}

TEST_CASE("a vdso without room or without the call stays as it is") {
  OwnVdso vdso;
  auto full = vdso.code;
  full.back() = std::byte{1};
  auto before = full;
  CHECK_FALSE(AddToCpuClocks(full, {}));
  CHECK(full == before);
  std::vector<std::byte> empty(vdso.code.size());
  CHECK_FALSE(AddToCpuClocks(empty, {}));
  CHECK(empty == std::vector<std::byte>(vdso.code.size()));
  CHECK_FALSE(AddToCpuClocks({}, {}));
  ClearCpuClockOffsets(before);
  CHECK(full == before);
}

}  // namespace
}  // namespace ssi
