#include "supervisor/file_filter.h"

#include <fcntl.h>
#include <linux/audit.h>
#include <linux/seccomp.h>
#include <sys/syscall.h>

#include <numeric>
#include <set>
#include <vector>

#include <catch2/catch.hpp>

#include "unit/supervisor/bpf.h"

namespace ssi::supervisor {
namespace {

constexpr RemoteAddr kOwnPage{0x7000'0000'0000};

constexpr RemoteAddr kFastPath{0x7000'0000'3000};

seccomp_data CallOf(int number, std::uint64_t first) {
  seccomp_data call{};
  call.arch = AUDIT_ARCH_X86_64;
  call.nr = number;
  call.args[0] = first;
  call.instruction_pointer = 0x401000;
  return call;
}

TEST_CASE("data calls on some descriptors are let through") {
  const auto rest = BuildFilter(kOwnPage);
  REQUIRE(rest);
  const std::vector<int> numbers = {3, 7, 200};
  const auto filter = LetThrough(numbers, *rest);
  for (int call : {SYS_read, SYS_write, SYS_lseek, SYS_pread64, SYS_pwrite64}) {
    for (std::uint64_t number : {0U, 3U, 4U, 7U, 199U, 200U, 201U}) {
      const bool there =
          std::ranges::find(numbers, static_cast<int>(number)) != numbers.end();
      INFO("call " << call << " on " << number);
      CHECK(RunBpf(filter, CallOf(call, number)) ==
            (there ? SECCOMP_RET_ALLOW : SECCOMP_RET_USER_NOTIF));
      // The kernel takes the low half; the tracer marks the other one.
      CHECK(RunBpf(filter, CallOf(call, std::uint64_t{1} << 32 | number)) ==
            SECCOMP_RET_USER_NOTIF);
    }
  }
  auto foreign = CallOf(SYS_read, 3);
  foreign.arch = AUDIT_ARCH_I386;
  CHECK(RunBpf(filter, foreign) == RunBpf(*rest, foreign));
  for (int call = 0; call < 470; ++call) {
    const auto other = CallOf(call, 5);
    CHECK(RunBpf(filter, other) == RunBpf(*rest, other));
  }
  CHECK(LetThrough({}, *rest).size() == rest->size());
}

TEST_CASE("a stacked filter intercepts some of those descriptors again") {
  std::vector<int> numbers(kMaxLetThrough);
  std::iota(numbers.begin(), numbers.end(), 3);
  const auto filter = StopAt(numbers, kFastPath);
  const std::uint32_t stops =
      SECCOMP_RET_TRACE | static_cast<std::uint32_t>(TraceReason::kFile);
  CHECK(RunBpf(filter, CallOf(SYS_read, 3)) == stops);
  CHECK(RunBpf(filter, CallOf(SYS_pwrite64, 3 + kMaxLetThrough - 1)) == stops);
  CHECK(RunBpf(filter, CallOf(SYS_read, 3 + kMaxLetThrough)) ==
        SECCOMP_RET_ALLOW);
  CHECK(RunBpf(filter, CallOf(SYS_read, std::uint64_t{1} << 32 | 3)) ==
        SECCOMP_RET_ALLOW);
  CHECK(RunBpf(filter, CallOf(SYS_fstat, 3)) == SECCOMP_RET_ALLOW);
  auto at_fast_path = CallOf(SYS_read, 3);
  at_fast_path.instruction_pointer = Raw(kFastPath) + 100;
  CHECK(RunBpf(filter, at_fast_path) == SECCOMP_RET_ALLOW);
}

// Returns the syscall numbers below 500 whose action the fast path changes.
std::set<int> Passing(Reach reach, std::uint64_t ip, std::uint64_t first,
                      std::uint64_t second = F_GETFD, std::uint64_t third = 0) {
  const auto rest = BuildFilter(kOwnPage);
  REQUIRE(rest);
  const auto filter = LetFastPathPass(kFastPath, reach, *rest);
  std::set<int> passing;
  for (int number = 0; number < 500; ++number) {
    auto call = CallOf(number, first);
    call.args[1] = second;
    call.args[2] = third;
    call.instruction_pointer = ip;
    if (RunBpf(filter, call) != RunBpf(*rest, call)) {
      CHECK(RunBpf(filter, call) == SECCOMP_RET_ALLOW);
      passing.insert(number);
    }
    call.arch = AUDIT_ARCH_I386;
    CHECK(RunBpf(filter, call) == RunBpf(*rest, call));
  }
  return passing;
}

TEST_CASE("the fast path allows only file calls") {
  const std::uint64_t in = Raw(kFastPath) + 100;
  const auto data = Passing(Reach::kData, in, 3);
  CHECK(data.size() == 8);
  for (const int number : data) {
    CHECK(IsDataCall(FileCallOf(number).use));
  }
  const auto names = Passing(Reach::kNames, in, 3);
  CHECK(names.size() == 29);
  for (const int number : names) {
    CHECK(FileCallOf(number).use != FileUse::kNone);
  }
  for (const int command : {F_DUPFD, F_SETFL, F_SETLK, F_SETOWN}) {
    CHECK_FALSE(Passing(Reach::kNames, in, 3, static_cast<unsigned>(command))
                    .contains(SYS_fcntl));
  }
  // The fds that the runtime installs temporarily are out of reach.
  for (const std::uint64_t first : {1022UL, 1023UL, (1UL << 32) + 1022}) {
    CHECK(Passing(Reach::kNames, in, first) == std::set<int>{SYS_symlinkat});
    CHECK_FALSE(
        Passing(Reach::kNames, in, 3, 0, first).contains(SYS_copy_file_range));
  }
  for (const std::uint64_t ip : {in - 4096, in + 4096, in + (1UL << 32)}) {
    CHECK(Passing(Reach::kNames, ip, 3).empty());
  }
}

}  // namespace
}  // namespace ssi::supervisor
