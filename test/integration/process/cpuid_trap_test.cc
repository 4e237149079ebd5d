// CPUID answered for a program from outside. Where this CPU cannot trap it,
// another instruction that every CPU traps plays its part.
#include "process/cpu/cpuid_trap.h"

#include <signal.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <random>

#include <catch2/catch.hpp>

#include "process/cpu/cpu_features.h"
#include "process/cpu/cpuid_sites.h"
#include "process/cpu/instruction_length.h"

namespace ssi::test {
namespace {

using Answer = std::array<std::uint32_t, 4>;

Answer AskPatched(std::uint32_t leaf, std::uint32_t subleaf) {
  Answer got{};
  asm volatile(".byte 0xf4, 0xa2"
               : "=a"(got[0]), "=b"(got[1]), "=c"(got[2]), "=d"(got[3])
               : "a"(leaf), "c"(subleaf));
  return got;
}
Answer AskCpuid(std::uint32_t leaf, std::uint32_t subleaf) {
  Answer got{};
  asm volatile("cpuid"
               : "=a"(got[0]), "=b"(got[1]), "=c"(got[2]), "=d"(got[3])
               : "a"(leaf), "c"(subleaf));
  return got;
}

// How a child ended that compares what it is answered with `table`, then makes
// a fault of its own.
int RunUnder(const CpuidTrap& trap, const CpuTable& table, bool played) {
  pid_t pid = ::fork();
  if (pid == 0) {
    (void)::signal(SIGSEGV, SIG_DFL);
    (void)::raise(SIGSTOP);
    if (!played) {
      ::syscall(SYS_arch_prctl, CpuidTrap::kArchSetCpuid, 0);
    }
    for (auto [leaf, subleaf] : {std::pair(0U, 0U), std::pair(7U, 0U),
                                 std::pair(0xdU, 2U), std::pair(0x99U, 1U)}) {
      auto got = played ? AskPatched(leaf, subleaf) : AskCpuid(leaf, subleaf);
      CpuidRow row = table.Answer(leaf, subleaf);
      if (got != Answer{row.eax, row.ebx, row.ecx, row.edx}) {
        ::_exit(1);
      }
    }
    asm volatile("cli");  // another general protection fault
    ::_exit(2);
  }
  Tracee tracee(HostPid{pid});
  int status = 0;
  ::waitpid(pid, &status, WUNTRACED);
  REQUIRE(tracee.Seize(PTRACE_O_EXITKILL));
  ::kill(pid, SIGCONT);
  for (;;) {
    auto stop = tracee.Wait();
    REQUIRE(stop);
    if (stop->Dead()) {
      ::waitpid(pid, nullptr, __WALL);
      return stop->kind == Stop::Kind::kKilled ? -stop->value : stop->value;
    }
    bool answered = false;
    if (stop->kind == Stop::Kind::kSignal) {
      auto answer = trap.Answer(tracee);
      REQUIRE(answer);
      answered = *answer;
    }
    bool delivered = stop->kind == Stop::Kind::kSignal && !answered;
    REQUIRE(tracee.Continue(delivered ? stop->value : 0));
  }
}

TEST_CASE("instruction lengths", "[process]") {
  using namespace std::string_view_literals;
  for (const auto code : {"\xc3"sv,                           // ret
                          "\x48\xb8\1\2\3\4\5\6\7\7"sv,       // movabs
                          "\x66\xc7\x44\x24\x08\1\2"sv,       // movw $, 8(%rsp)
                          "\x8b\x04\x25\1\2\3\4"sv,           // mov ADDRESS
                          "\xf7\x05\1\2\3\4\1\2\3\4"sv,       // testl $, (%rip)
                          "\xf7\xd8"sv,                       // neg
                          "\x0f\x84\1\2\3\4"sv,               // je
                          "\x66\x0f\x3a\x0f\xc1\x08"sv,       // palignr
                          "\xc5\xf8\x77"sv,                   // vzeroupper
                          "\xc4\xe3\x7d\x18\xc0\1"sv,         // vinsertf128
                          "\x62\xf1\xfe\x48\x6f\x46\1"sv}) {  // vmovdqu64
    CHECK(DecodeInstruction(code).length == code.size());
  }
}

TEST_CASE("CPUID is found in code, but not in operands or data", "[process]") {
  std::string moves;
  for (int i = 0; i < 100; ++i) {
    moves += "\x48\x89\xc3";
  }
  CHECK(FindCpuidSites(moves + "\x0f\xa2" + moves) ==
        std::vector{moves.size()});
  CHECK(FindCpuidSites(moves + "\xe8\x0f\xa2\xff\xff" + moves).empty());
  for (const char filler : {'\0', 'P', '\xff'}) {
    CHECK(FindCpuidSites(std::string(600, filler).insert(300, "\x0f\xa2"))
              .empty());
  }
  std::mt19937 random(Catch::rngSeed());
  std::string data;
  for (int i = 0; i < 1'000'000; ++i) {
    data +=
        i % 200 == 0 ? "\x0f\xa2" : std::string(1, static_cast<char>(random()));
  }
  CHECK(FindCpuidSites(data).empty());
}

TEST_CASE("a program sees another CPU, and its own faults", "[process]") {
  CpuTable table = ThisCpu();
  RemoveCpuFeatures({"avx2", "avx512f"}, table);
  table.rows.push_back({0x99, 0, 1, 2, 3, 4});
  CHECK(RunUnder(CpuidTrap(table, CpuidTrap::kPatched), table, true) ==
        -SIGSEGV);
  if (CpuidTrap::Works()) {
    CHECK(RunUnder(CpuidTrap(table), table, false) == -SIGSEGV);
  }
}

}  // namespace
}  // namespace ssi::test
