#include "balancer/call_rates.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace ssi::balancer {

namespace {

using namespace std::chrono_literals;

// Weight of the newest sample in a moving average.
constexpr double kRateSmoothing = 0.6;
// CPU usage below this is too small to extrapolate rates from.
constexpr double kMinCpu = 0.01;
// Decay constant of the child count, in CPU seconds. Programs start children in
// bursts.
constexpr double kChildDecaySeconds = 10;

// A short syscall such as stat(2) and a page fault take about the same time.
// System time not explained by faults may be syscalls, or the zeroing of huge
// pages. Allowances are subtracted because the kernel accounts in ticks and
// every program starts in the kernel.
constexpr double kShortCall = 1e-6;
constexpr double kFault = 1e-6;
constexpr double kTicks = 0.015;
constexpr double kStartupSystemTime = 0.05;

// A start-up ends with the first sample that is this long and this quiet.
constexpr Nanos kComputingCpuTime = 100ms;
constexpr double kComputingCallRate = 200;
// A program that goes beyond these is past its start-up.
constexpr double kMaxStartupCpu = 5;
constexpr double kMaxStartupChildren = 4;

// A trial migration shows whether the system time was syscalls. It is allowed
// once the program has used kTrialCpuTime of CPU time, which makes it
// relatively cheap. The result is valid for at least as long, and longer the
// later it was measured, so the total cost of all trials stays small.
constexpr Nanos kTrialCpuTime = 10s;
constexpr int kValidityFactor = 10;

// Visits home come in bursts, as when a library starts. Their rate is valid for
// at most this long, and four times as long after each further brief stay.
// One burst thus cannot keep an old process at home.
constexpr Nanos kFirstVisitValidity = 10s;
constexpr int kVisitValidityGrowth = 4;
constexpr Nanos kMaxVisitValidity = 24h;

void Smooth(double& average, double latest) {
  average += (latest - average) * kRateSmoothing;
}

}  // namespace

void CallRates::AtHome(const HomeCounts& did) {
  double time = InSeconds(did.time);
  double cpu = InSeconds(did.cpu);
  if (time <= 0) {
    return;
  }
  Recent now;
  now.cpu = cpu / time;
  now.calls = static_cast<double>(std::max(did.transfers, did.waits)) / time;
  now.guessed = std::max(0.0, InSeconds(did.system) -
                                  (recent_ ? kTicks : kStartupSystemTime) -
                                  kFault * static_cast<double>(did.faults)) /
                kShortCall / time;
  now.bytes = static_cast<double>(did.bytes) / time;
  if (cpu_ > kMaxStartupCpu || children_ > kMaxStartupChildren) {
    phase_ = Phase::kRunning;
  }
  if (phase_ != Phase::kRunning && did.cpu >= kComputingCpuTime &&
      did.children == 0 &&
      now.calls + now.guessed < kComputingCallRate * now.cpu) {
    ForgetStartup();
  }
  if (recent_) {
    Smooth(recent_->cpu, now.cpu);
    Smooth(recent_->calls, now.calls);
    Smooth(recent_->guessed, now.guessed);
    Smooth(recent_->bytes, now.bytes);
  } else {
    recent_ = now;
  }
  double left = std::exp(-cpu / kChildDecaySeconds);
  children_ = children_ * left + static_cast<double>(did.children);
  cpu_ = cpu_ * left + cpu;
}

void CallRates::ForgetStartup() {
  if (std::exchange(phase_, Phase::kRunning) == Phase::kStartingAway) {
    away_.reset();
  }
  recent_.reset();
  children_ = 0;
}

void CallRates::Away(const RemoteCounts& did, Nanos used) {
  double time = InSeconds(did.time);
  if (time <= 0) {
    return;
  }
  if (InSeconds(used) > kMaxStartupCpu) {
    phase_ = Phase::kRunning;
  } else if (phase_ == Phase::kStarting && !recent_) {
    phase_ = Phase::kStartingAway;
  }
  double cpus = std::max(1.0, did.cpus);
  double link = InSeconds(did.link) / time;
  double waiting = std::min(1.0, link / cpus);
  // The remote node reports CPU time late, so use an upper bound: the time not
  // spent waiting for home.
  double cpu = std::max(kMinCpu, cpus - std::min(cpus, link));
  Rates now;
  now.calls = static_cast<double>(did.calls) / time / cpu;
  now.returns = static_cast<double>(did.returns) / time / cpu;
  now.bytes = 0;  // included in the cost of the calls
  if (std::exchange(arrived_, false) || !away_) {
    const bool was_brief =
        away_ && away_->used - away_->began < kFirstVisitValidity;
    away_ = RemotePeriod{
        now, used, used,
        was_brief ? std::min(kVisitValidityGrowth * away_->visit_validity,
                             kMaxVisitValidity)
                  : kFirstVisitValidity};
    waiting_ = waiting;
    return;
  }
  Smooth(away_->rates.calls, now.calls);
  Smooth(away_->rates.returns, now.returns);
  away_->used = used;
  if (used - away_->began >= kFirstVisitValidity) {
    away_->visit_validity = kFirstVisitValidity;
  }
  Smooth(waiting_, waiting);
}

void CallRates::Arrive() {
  arrived_ = true;
  waiting_ = 0;
}

CallRates::Rates CallRates::Expected(Nanos used) const {
  Rates expected;
  if (recent_) {
    double cpu = std::max(kMinCpu, recent_->cpu);
    expected.calls = recent_->calls / cpu;
    expected.bytes = recent_->bytes / cpu;
  }
  expected.returns = children_ / std::max(kMinCpu, cpu_);
  bool holds =
      away_ && used - away_->used <
                   std::max(kTrialCpuTime, kValidityFactor * away_->used);
  if (holds) {
    expected.calls = std::max(expected.calls, away_->rates.calls);
    if (used - away_->used < away_->visit_validity) {
      expected.returns = std::max(expected.returns, away_->rates.returns);
    }
  } else if (recent_ && used < kTrialCpuTime) {
    expected.calls = std::max(
        expected.calls, recent_->guessed / std::max(kMinCpu, recent_->cpu));
  }
  return expected;
}

}  // namespace ssi::balancer
