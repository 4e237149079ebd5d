#include "balancer/start_up.h"

#include <algorithm>

namespace ssi::balancer {

namespace {

using namespace std::chrono_literals;

// What a forwarded call costs home's event loop.
constexpr double kServingSeconds = 100e-6;
// A module that is read is also searched for, opened, examined and closed.
constexpr std::uint64_t kCallsPerRead = 5;
constexpr std::uint64_t kCallsPerFork = 100;
// Assumed for a program that computes, until some of its runs have ended.
constexpr Nanos kAssumedRunTime = 1s;

// Programs that load much also search much: g++ makes over 20 calls for each
// header.
std::uint64_t StartUpCalls(std::uint64_t transfers) {
  constexpr std::uint64_t kFew = 50;
  return kCallsPerRead * (transfers + 3 * (std::max(transfers, kFew) - kFew));
}

double LinkSeconds(const Costs& link, std::uint64_t calls,
                   std::uint64_t bytes) {
  return static_cast<double>(calls) * InSeconds(link.call) +
         InSeconds(link.TransferTime(bytes));
}

Nanos RemainingTime(const ProgramStats& stats, const std::string& program,
                    Nanos used) {
  const Expectation expected = stats.Expect(program, used);
  return expected.runs > 0 ? expected.left : std::max(used, kAssumedRunTime);
}

}  // namespace

std::optional<StartUp> StartUpMeter::Add(const HomeSample& now,
                                         const Terms& terms) {
  // A long series of imports has pauses, which must not be taken for its end.
  const std::uint64_t earlier = window_.transfers - first_.transfers;
  const Nanos needed = std::clamp<Nanos>(
      500us * static_cast<std::int64_t>(earlier), 30ms, 100ms);
  const Nanos cpu = now.cpu - window_.cpu;
  const double seconds = InSeconds(std::max(cpu, needed));
  const std::uint64_t transfers = now.transfers - window_.transfers;

  // Loading touches new memory. A stream's reads and writes do not, and mostly
  // stay on the node.
  const bool grows = now.faults - window_.faults > transfers / 2;
  const bool is_loading =
      grows &&
      static_cast<double>(kCallsPerRead * transfers) * kServingSeconds >
          seconds / 4;
  // A compiler reads its headers in bursts, and searches many directories for
  // each.
  const auto average = static_cast<std::uint64_t>(
      static_cast<double>(earlier) * seconds /
      std::max(seconds, InSeconds(UsedAt(window_.cpu))));
  const std::uint64_t calls =
      grows && transfers > 2 ? 2 * kCallsPerRead * std::max(transfers, average)
                             : transfers;
  // Other calls show only as system time. Where much is to gain, a trial tells
  // more.
  const bool is_in_kernel =
      InSeconds(now.system - window_.system) > seconds / 2 &&
      (terms.tolerance < 2 || UsedAt(now.cpu) < 500ms);
  is_quiet_ = !is_loading && !is_in_kernel && forks_ == forks_before_window_ &&
              LinkSeconds(terms.link, calls, now.bytes - window_.bytes) <=
                  terms.tolerance * seconds;
  if (is_quiet_ && cpu < needed) {
    return std::nullopt;
  }
  const StartUp start_up{UsedAt(now.cpu),
                         StartUpCalls(earlier) + kCallsPerFork * forks_,
                         window_.bytes - first_.bytes, now.memory};
  window_ = now;
  forks_before_window_ = forks_;
  return is_quiet_ ? std::optional(start_up) : std::nullopt;
}

bool IsWorthSending(const ProgramStats& stats, const std::string& program,
                    Nanos used, std::uint64_t memory, const Terms& terms) {
  const Nanos left = RemainingTime(stats, program, used);
  const double calls = stats.HomeCalls(program);
  return stats.MayLeave(program) && left > terms.link.move &&
         calls * kServingSeconds < 1 &&
         calls * InSeconds(terms.link.call) +
                 InSeconds(terms.link.MigrationTime(memory)) /
                     InSeconds(left) <=
             terms.tolerance;
}

Plan PlanFor(const ProgramStats& stats, const std::string& program,
             const Terms& terms) {
  const Nanos length = RemainingTime(stats, program, Nanos(0));
  const auto start_up = stats.StartUpOf(program);
  if (!start_up) {
    return length < 5ms ? Plan::kTrivial : Plan::kHome;
  }
  if (!IsWorthSending(stats, program, Nanos(0), 0, terms)) {
    return Plan::kHome;
  }
  // Files that are read cross the link only once for each node.
  const bool spares_home =
      static_cast<double>(start_up->calls) * kServingSeconds <=
      InSeconds(start_up->cpu) +
          InSeconds(terms.link.TransferTime(start_up->memory)) / 4;
  const double delay =
      LinkSeconds(terms.link, start_up->calls, start_up->bytes) -
      InSeconds(terms.link.TransferTime(start_up->memory));
  return spares_home &&
                 delay <= std::min(terms.tolerance, 2.0) * InSeconds(length)
             ? Plan::kAway
             : Plan::kHomeFirst;
}

}  // namespace ssi::balancer
