#include "supervisor/filter.h"

#include <linux/audit.h>
#include <linux/seccomp.h>

#include <random>
#include <vector>

#include <catch2/catch.hpp>

#include "unit/supervisor/bpf.h"

namespace ssi::supervisor {
namespace {

constexpr RemoteAddr kPage{0x7f12'3456'7000};
constexpr std::uint64_t kElsewhere = 0x5555'5555'5000;

constexpr std::uint32_t Trace(TraceReason reason) {
  return SECCOMP_RET_TRACE | static_cast<std::uint32_t>(reason);
}

const FilterProgram& TheFilter() {
  static const FilterProgram program = BuildFilter(kPage).value();
  return program;
}

std::uint32_t Run(int nr, std::uint64_t ip, const CallArgs& args,
                  std::uint32_t arch = AUDIT_ARCH_X86_64) {
  seccomp_data data{};
  data.nr = nr;
  data.arch = arch;
  data.instruction_pointer = ip;
  std::copy(args.begin(), args.end(), data.args);
  auto action = RunBpf(TheFilter(), data);
  REQUIRE(action.has_value());
  return *action;
}

// Values that the rules look at, and their neighbours.
std::vector<std::uint64_t> InterestingValues(const CallRow& row) {
  std::vector<std::uint64_t> values{0, 1, 2, ~std::uint64_t{0},
                                    std::uint64_t{1} << 32};
  for (const ArgRule& rule : row.rules) {
    for (std::uint64_t value :
         {std::uint64_t{rule.value}, rule.value + std::uint64_t{1},
          rule.value | (std::uint64_t{0xffff} << 32),
          std::uint64_t{rule.value | ~rule.mask}}) {
      values.push_back(value);
    }
  }
  return values;
}

// What the filter has to say, made from ClassOf alone.
std::uint32_t Expected(int nr, const CallArgs& args, bool in_page) {
  if (FindCall(nr) == nullptr) {
    return Trace(in_page ? TraceReason::kFromOwnPage : TraceReason::kUnknown);
  }
  std::uint32_t action = ActionOf(ClassOf(nr, args));
  return in_page && action != SECCOMP_RET_ALLOW
             ? Trace(TraceReason::kFromOwnPage)
             : action;
}

TEST_CASE("the filter is small enough for the kernel", "[filter]") {
  CHECK(TheFilter().size() < BPF_MAXINSNS);
  CHECK(TheFilter().size() < 1800);  // a list instead of a tree would show
}

TEST_CASE("filter and ClassOf agree on every call", "[filter]") {
  for (int nr = -5; nr < 512; ++nr) {
    const CallRow* row = FindCall(nr);
    std::vector<std::uint64_t> values =
        InterestingValues(row != nullptr ? *row : CallRow{});
    for (std::size_t arg = 0; arg < 6; ++arg) {
      for (std::uint64_t value : values) {
        CallArgs args{};
        args.fill(4096);
        args[arg] = value;
        if (Run(nr, kElsewhere, args) != Expected(nr, args, false) ||
            Run(nr, Raw(kPage) + 100, args) != Expected(nr, args, true)) {
          FAIL("call " << nr << ", argument " << arg << " = " << value);
        }
      }
    }
  }
  SUCCEED();
}

TEST_CASE("with --home-clock whatever is about CLOCK_REALTIME is notified",
          "[filter]") {
  auto filter = BuildFilter(kPage, Realtime::kNotified);
  REQUIRE(filter);
  std::mt19937_64 random(7);
  for (int i = 0; i < 100000; ++i) {
    seccomp_data data{};
    data.arch = AUDIT_ARCH_X86_64;
    data.instruction_pointer = kElsewhere;
    constexpr int kSome[] = {96, 201, 202, 228, 229, 230};
    data.nr = i % 2 == 0 ? kSome[random() % std::size(kSome)]
                         : static_cast<int>(random() % 480);
    CallArgs args{random() % 20, random() % 1024, 1, random() % 2 * 4096};
    std::copy(args.begin(), args.end(), data.args);
    bool waits = data.nr == 202 && (args[1] & 256) != 0 && args[3] != 0;
    std::uint32_t expected =
        waits || FindHomeClockCall(data.nr, args) != nullptr
            ? SECCOMP_RET_USER_NOTIF
            : Expected(data.nr, args, false);
    if (RunBpf(*filter, data) != expected) {
      FAIL("call " << data.nr << " of " << args[0] << ", " << args[1]);
    }
  }
  SUCCEED();
}

std::optional<std::uint32_t> ActionIn(const FilterProgram& filter, int nr,
                                      std::uint64_t ip, const CallArgs& args) {
  seccomp_data data{};
  data.nr = nr;
  data.arch = AUDIT_ARCH_X86_64;
  data.instruction_pointer = ip;
  std::ranges::copy(args, data.args);
  return RunBpf(filter, data);
}

TEST_CASE("rules for nodes without namespaces take precedence", "[filter]") {
  const Realtime realtime = GENERATE(Realtime::kNative, Realtime::kNotified);
  const auto usual = BuildFilter(kPage, realtime).value();
  const auto plain = BuildFilter(kPage, realtime, Identity::kPlain).value();
  std::mt19937_64 random(8);
  int overruled = 0;
  for (int i = 0; i < 20000; ++i) {
    constexpr int kSome[] = {39,  186, 202, 218, 228, 229,
                             230, 274, 310, 449, 455};
    const int nr = i % 2 == 0 ? kSome[random() % std::size(kSome)]
                              : static_cast<int>(random() % 480);
    const CallArgs args{random() % 40 - 20,  random() % 512, 1,
                        random() % 2 * 4096, random() % 2,   random() % 2};
    const auto first = DecidePlain(nr, args);
    overruled += first ? 1 : 0;
    const auto expected = first ? ActionOf(first->call_class)
                                : ActionIn(usual, nr, kElsewhere, args);
    if (ActionIn(plain, nr, kElsewhere, args) != expected) {
      FAIL("call " << nr << " of " << args[0] << ", " << args[1]);
    }
  }
  CHECK(overruled > 1000);
}

TEST_CASE("a vdso that has no clock source gets the kernel's own clocks",
          "[filter]") {
  constexpr std::uint64_t kVdso = 0x7e00'0000'2000;
  const auto filter = LetVdsoRead(
      RemoteAddr{kVdso}, 0x4000,
      BuildFilter(kPage, Realtime::kNative, Identity::kPlain).value());
  CHECK(ActionIn(filter, 228, kVdso + 0x3000, {1}) == SECCOMP_RET_ALLOW);
  for (std::uint64_t ip : {kVdso - 2, kVdso + 0x5000, kVdso + (1UL << 32)}) {
    CHECK(ActionIn(filter, 228, ip, {1}) == SECCOMP_RET_USER_NOTIF);
  }
  const std::uint64_t of_another = ~std::uint64_t{77} << 3 | 2;
  CHECK(ActionIn(filter, 228, kVdso, {of_another}) == SECCOMP_RET_USER_NOTIF);
  CHECK(ActionIn(filter, 39, kVdso, {1}) == SECCOMP_RET_USER_NOTIF);
}

TEST_CASE("filter and ClassOf agree on random arguments", "[filter]") {
  std::mt19937_64 random(6);
  for (int i = 0; i < 100000; ++i) {
    auto nr = static_cast<int>(random() % 480);
    const CallRow* row = FindCall(nr);
    CallArgs args{};
    for (std::uint64_t& arg : args) {
      arg = random() >> (random() % 64);
      if (row != nullptr && !row->rules.empty() && random() % 2 == 0) {
        arg = row->rules[random() % row->rules.size()].value;
      }
    }
    if (Run(nr, kElsewhere, args) != Expected(nr, args, false)) {
      FAIL("call " << nr);
    }
  }
  SUCCEED();
}

TEST_CASE("the runtime's page allows no additional calls", "[filter]") {
  constexpr int kGetppid = 110;
  std::uint64_t page = Raw(kPage);
  CHECK(Run(kGetppid, page, {}) == Trace(TraceReason::kFromOwnPage));
  CHECK(Run(kGetppid, page + 4095, {}) == Trace(TraceReason::kFromOwnPage));
  CHECK(Run(kGetppid, page - 1, {}) == SECCOMP_RET_USER_NOTIF);
  CHECK(Run(kGetppid, page + 4096, {}) == SECCOMP_RET_USER_NOTIF);
  // the same low half elsewhere
  CHECK(Run(kGetppid, page + (std::uint64_t{1} << 32), {}) ==
        SECCOMP_RET_USER_NOTIF);
}

TEST_CASE("other architectures and x32 are unknown", "[filter]") {
  for (int nr = 0; nr < 470; ++nr) {
    CHECK(Run(nr, kElsewhere, {}, AUDIT_ARCH_I386) ==
          Trace(TraceReason::kUnknown));
    CHECK(Run(nr | 0x40000000, kElsewhere, {}) == Trace(TraceReason::kUnknown));
  }
  CHECK(Run(-1, kElsewhere, {}) == Trace(TraceReason::kUnknown));
}

TEST_CASE("local calls without rules never run the filter", "[filter]") {
  int constant = 0;
  for (const CallRow& row : AllCalls()) {
    seccomp_data data{};
    data.nr = row.nr;
    data.arch = AUDIT_ARCH_X86_64;
    bool local = row.call_class == CallClass::kLocal && row.rules.empty();
    INFO(row.name);
    CHECK(IsConstantAllow(TheFilter(), data) == local);
    constant += local ? 1 : 0;
  }
  CHECK(constant > 30);
}

TEST_CASE("a filter for another page differs in that page alone", "[filter]") {
  FilterProgram other = BuildFilter(RemoteAddr{0x10000}).value();
  REQUIRE(other.size() == TheFilter().size());
  int differences = 0;
  for (std::size_t i = 0; i < other.size(); ++i) {
    differences += other[i].k != TheFilter()[i].k ? 1 : 0;
  }
  CHECK(differences == 2 * 5);  // two halves, five actions
}

TEST_CASE("the --explain filter traces every call that is not allowed remotely",
          "[filter]") {
  FilterProgram explain = BuildExplainFilter().value();
  CHECK(explain.size() == TheFilter().size());
  std::mt19937_64 random(7);
  int traced = 0;
  for (int i = 0; i < 50000; ++i) {
    seccomp_data data{};
    data.nr = static_cast<int>(random() % 480);
    data.arch = random() % 8 == 0 ? AUDIT_ARCH_I386 : AUDIT_ARCH_X86_64;
    data.instruction_pointer = kElsewhere;
    const CallRow* row = FindCall(data.nr);
    for (auto& arg : data.args) {
      arg = row != nullptr && !row->rules.empty() && random() % 2 == 0
                ? row->rules[random() % row->rules.size()].value
                : random() >> (random() % 64);
    }
    bool allowed = RunBpf(TheFilter(), data) == SECCOMP_RET_ALLOW;
    auto action = RunBpf(explain, data);
    if (action != (allowed ? SECCOMP_RET_ALLOW : SECCOMP_RET_TRACE)) {
      FAIL("call " << data.nr);
    }
    traced += allowed ? 0 : 1;
  }
  CHECK(traced > 30000);
  CHECK(traced < 49000);
}

}  // namespace
}  // namespace ssi::supervisor
