// Tests the trampolines of a migrated vdso, on a patched copy of this process's
// vdso at another address.
#include "process/time/vdso.h"

#include <elf.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include <catch2/catch.hpp>

#include "process/kernel.h"
#include "process/memory/memory.h"
#include "process/memory/vmas.h"

namespace ssi {
namespace {

struct Own {
  std::uint64_t address = 0;
  std::vector<std::byte> code;
};

Own OwnVdso() {
  auto vmas = ReadVmaRanges(HostPid{::getpid()});
  REQUIRE(vmas);
  for (const auto& vma : *vmas) {
    if (vma.kind == Vma::Kind::kVdso) {
      Own own{vma.start, std::vector<std::byte>(vma.size())};
      REQUIRE(ReadMemory(HostPid{::getpid()}, RemoteAddr{vma.start}, own.code));
      return own;
    }
  }
  FAIL("no vdso");
  return {};
}

// A copy that jumps into trampolines, preceded as usual by its time pages,
// which are zeros.
class Carried {
 public:
  // `local` is the target of the trampolines. With `realtime_by_call`,
  // CLOCK_REALTIME is not read there, and the local vdso is not at the address
  // that the trampolines use.
  explicit Carried(const std::vector<std::byte>& local,
                   bool realtime_by_call = false,
                   const ClockOffsets& ahead = {}) {
    Own own = OwnVdso();
    base_ = static_cast<std::byte*>(
        ::mmap(nullptr, kTimePages + own.code.size() + kPageSize,
               PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0));
    REQUIRE(base_ != MAP_FAILED);
    code_ = base_ + kTimePages;
    std::byte* trampolines = code_ + own.code.size();
    auto address = [](const std::byte* at) {
      return RemoteAddr{reinterpret_cast<std::uint64_t>(at)};
    };
    auto made =
        MakeDetours(own.code, local,
                    {.carried = address(code_),
                     .trampolines = address(trampolines),
                     .local = RemoteAddr{realtime_by_call ? 0 : own.address},
                     .clocks = {realtime_by_call, ahead}});
    REQUIRE(made);
    detours = *std::move(made);
    std::memcpy(code_, detours.code.data(), detours.code.size());
    std::memcpy(trampolines, detours.trampolines.data(),
                detours.trampolines.size());
    size_ = kTimePages + own.code.size() + kPageSize;
    REQUIRE(::mprotect(base_, size_, PROT_READ | PROT_EXEC) == 0);
    auto functions = FindVdsoFunctions(own.code);
    REQUIRE(functions);
    functions_ = *functions;
  }
  ~Carried() { ::munmap(base_, size_); }
  Carried(const Carried&) = delete;
  Carried& operator=(const Carried&) = delete;
  Carried(Carried&&) = delete;
  Carried& operator=(Carried&&) = delete;

  template <typename Function>
  Function* Get(const std::string& name) const {
    for (const auto& function : functions_) {
      if (function.name == name) {
        return reinterpret_cast<Function*>(code_ + function.offset);
      }
    }
    return nullptr;
  }
  VdsoDetours detours;

 private:
  static constexpr std::size_t kTimePages = 16 * kPageSize;
  std::byte* base_ = nullptr;
  std::byte* code_ = nullptr;
  std::size_t size_ = 0;
  std::vector<VdsoFunction> functions_;
};

using GetTime = int(clockid_t, timespec*);

void CheckClocks(const Carried& carried) {
  auto* get_time = carried.Get<GetTime>("clock_gettime");
  auto* get_resolution = carried.Get<GetTime>("clock_getres");
  REQUIRE(get_time != nullptr);
  for (clockid_t clock = 0; clock < 12; ++clock) {
    timespec before{};
    timespec now{};
    timespec after{};
    int result = ::clock_gettime(clock, &before);
    INFO("clock " << clock);
    CHECK(get_time(clock, &now) == (result == 0 ? 0 : -EINVAL));
    ::clock_gettime(clock, &after);
    auto nanoseconds = [](const timespec& t) {
      return t.tv_sec * 1'000'000'000 + t.tv_nsec;
    };
    CHECK(nanoseconds(before) <= nanoseconds(now));
    CHECK(nanoseconds(now) <= nanoseconds(after));
    timespec resolution{};
    if (get_resolution != nullptr && ::clock_getres(clock, &before) == 0) {
      CHECK(get_resolution(clock, &resolution) == 0);
      CHECK(nanoseconds(before) == nanoseconds(resolution));
    }
  }
  timespec now{};
  CHECK(get_time(-7, &now) == 0);  // CPU time of this process
  CHECK(get_time(CLOCK_THREAD_CPUTIME_ID, &now) == 0);
  CHECK(get_time(12345, &now) == -EINVAL);
}

void CheckOthers(const Carried& carried) {
  timeval day{};
  REQUIRE(carried.Get<int(timeval*, void*)>("gettimeofday")(&day, nullptr) ==
          0);
  time_t now = ::time(nullptr);
  CHECK(std::abs(day.tv_sec - now) <= 1);
  time_t told = 0;
  CHECK(std::abs(carried.Get<time_t(time_t*)>("time")(&told) - now) <= 1);
  CHECK(std::abs(told - now) <= 1);
  unsigned cpu = 12345;
  CHECK(carried.Get<int(unsigned*, unsigned*, void*)>("getcpu")(&cpu, nullptr,
                                                                nullptr) == 0);
  CHECK(cpu < 12345);
  using Random = long(void*, std::size_t, unsigned, void*, std::size_t);
  if (auto* random = carried.Get<Random>("getrandom")) {
    std::array<std::byte, 32> bytes{};
    std::array<std::byte, 256> state{};
    CHECK(random(nullptr, 0, 0, state.data(), ~std::size_t{0}) == -ENOSYS);
    CHECK(random(bytes.data(), bytes.size(), 0, state.data(), 144) == 32);
    CHECK(bytes != std::array<std::byte, 32>{});
  }
}

TEST_CASE("a migrated vdso jumps to the local vdso") {
  Carried carried(OwnVdso().code);
  CheckClocks(carried);
  CheckOthers(carried);
}

TEST_CASE("trampolines offset the monotonic clocks without a time namespace") {
  using namespace std::chrono_literals;
  // Nanoseconds that nearly always carry, and a time before this machine's.
  const ClockOffsets ahead{5000s + 999'999'999ns, -1s - 7ns};
  Carried carried(OwnVdso().code, false, ahead);
  for (clockid_t clock :
       {CLOCK_MONOTONIC, CLOCK_MONOTONIC_RAW, CLOCK_MONOTONIC_COARSE,
        CLOCK_BOOTTIME, CLOCK_REALTIME, CLOCK_TAI}) {
    INFO("clock " << clock);
    timespec before{};
    timespec shown{};
    timespec after{};
    ::clock_gettime(clock, &before);
    REQUIRE(carried.Get<GetTime>("clock_gettime")(clock, &shown) == 0);
    ::clock_gettime(clock, &after);
    const Nanos more = clock == CLOCK_BOOTTIME ? ahead.boot
                       : clock == CLOCK_REALTIME || clock == CLOCK_TAI
                           ? 0ns
                           : ahead.monotonic;
    CHECK(shown.tv_nsec < 1'000'000'000);
    CHECK(InNanos(before) + more <= InNanos(shown));
    CHECK(InNanos(shown) <= InNanos(after) + more);
  }
}

// A jump into the local vdso would end this test.
TEST_CASE("CLOCK_REALTIME by the system call") {
  Carried carried(OwnVdso().code, true);
  for (clockid_t clock : {CLOCK_REALTIME, CLOCK_REALTIME_COARSE, CLOCK_TAI}) {
    timespec now{};
    CHECK(carried.Get<GetTime>("clock_gettime")(clock, &now) == 0);
    CHECK(std::abs(now.tv_sec - ::time(nullptr)) < 60);
  }
  timeval day{};
  CHECK(carried.Get<int(timeval*, void*)>("gettimeofday")(&day, nullptr) == 0);
  CHECK(std::abs(day.tv_sec - ::time(nullptr)) <= 1);
  CHECK(std::abs(carried.Get<time_t(time_t*)>("time")(nullptr) -
                 ::time(nullptr)) <= 1);
}

// Its functions have other names: as if it had none of ours.
TEST_CASE("where the local vdso lacks a function, the system call is made") {
  auto local = OwnVdso().code;
  std::string_view text(reinterpret_cast<const char*>(local.data()),
                        local.size());
  constexpr std::string_view kPrefix = "__vdso_";
  for (auto at = text.find(kPrefix); at != std::string_view::npos;
       at = text.find(kPrefix, at + kPrefix.size())) {
    local[at + kPrefix.size()] = std::byte{'x'};
  }
  Carried carried(local);
  CheckClocks(carried);
  CheckOthers(carried);
}

// That code, entered in the middle, finds zeros for time pages. Here it is all
// of it, from its beginning.
TEST_CASE("an unpatched migrated vdso falls back to the system call") {
  Own own = OwnVdso();
  constexpr std::size_t kTimePages = 16 * kPageSize;
  auto* base = static_cast<std::byte*>(
      ::mmap(nullptr, kTimePages + own.code.size(), PROT_READ | PROT_WRITE,
             MAP_PRIVATE | MAP_ANONYMOUS, -1, 0));
  REQUIRE(base != MAP_FAILED);
  std::memcpy(base + kTimePages, own.code.data(), own.code.size());
  REQUIRE(::mprotect(base, kTimePages + own.code.size(),
                     PROT_READ | PROT_EXEC) == 0);
  auto functions = FindVdsoFunctions(own.code);
  REQUIRE(functions);
  for (const auto& function : *functions) {
    if (function.name == "clock_gettime") {
      auto* get_time =
          reinterpret_cast<GetTime*>(base + kTimePages + function.offset);
      timespec before{};
      timespec now{};
      ::clock_gettime(CLOCK_MONOTONIC, &before);
      CHECK(get_time(CLOCK_MONOTONIC, &now) == 0);
      CHECK((now.tv_sec > before.tv_sec ||
             (now.tv_sec == before.tv_sec && now.tv_nsec >= before.tv_nsec)));
    }
  }
  ::munmap(base, kTimePages + own.code.size());
}

TEST_CASE("a thread inside the patched bytes is detected") {
  Carried carried(OwnVdso().code);
  REQUIRE(carried.detours.entries.size() >= 4);
  for (const auto& entry : carried.detours.entries) {
    CHECK_FALSE(carried.detours.IsInsideJump(entry.function));
    CHECK(carried.detours.IsInsideJump(entry.function + 1));
    CHECK(carried.detours.IsInsideJump(entry.function + 11));
    CHECK_FALSE(carried.detours.IsInsideJump(entry.function + 12));
  }
}

// Replaces clock_gettime by a jump of five bytes, followed by `rest`.
std::vector<std::byte> WithShortFunction(std::string_view rest) {
  auto code = OwnVdso().code;
  const auto functions = FindVdsoFunctions(code).value();
  const auto function =
      *std::ranges::find(functions, "clock_gettime", &VdsoFunction::name);
  const std::array value_and_size = {function.offset, function.size};
  const std::array<std::uint64_t, 2> shortened = {code.size() - 16, 5};
  while (const auto symbol = std::ranges::search(
             code, std::as_bytes(std::span(value_and_size)))) {
    std::memcpy(symbol.data(), shortened.data(), sizeof shortened);
  }
  code[shortened[0]] = std::byte{0xe9};
  std::memcpy(&code[shortened[0] + 5], rest.data(), rest.size());
  return code;
}

TEST_CASE("a jump may cover a short function's padding, but not code") {
  using std::string_view_literals::operator""sv;
  const auto local = OwnVdso().code;
  for (const auto padding : {"\x66\x66\x2e\x0f\x1f\x84\0\0\0\0\0"sv,
                             "\xcc\x90\x66\x0f\x1f\x44\0\0\x0f\x1f\0"sv}) {
    const auto made = MakeDetours(WithShortFunction(padding), local, {});
    REQUIRE(made);
    CHECK(Raw(made->entries.at(0).function) == local.size() - 16);
    CHECK(made->code.at(local.size() - 5) == std::byte{0xe0});  // jmp *%rax
  }
  CHECK_FALSE(MakeDetours(
      WithShortFunction("\x90\x90\x90\x31\xc0\xc3\x90\x90\x90\x90\x90"), local,
      {}));
}

// The bytes may come from another node: whatever they are, an answer.
TEST_CASE("an invalid vdso is refused", "[sample]") {
  auto code = OwnVdso().code;
  VdsoAddresses addresses;
  CHECK_FALSE(FindVdsoFunctions({}));
  CHECK_FALSE(MakeDetours(std::vector<std::byte>(100), code, addresses));
  for (std::size_t at = 0; at < 0x800; ++at) {
    auto changed = code;
    changed[at] ^= std::byte{0xff};
    (void)MakeDetours(changed, code, addresses);
    changed.resize(at);
    (void)MakeDetours(changed, code, addresses);
  }
}

}  // namespace
}  // namespace ssi
