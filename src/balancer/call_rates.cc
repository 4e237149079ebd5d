#include "balancer/call_rates.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace ssi::balancer {

namespace {

using namespace std::chrono_literals;

// Of an average, the part that is new.
constexpr double kNewest = 0.6;
// Less CPU time in a second says nothing of what a second of it would bring.
constexpr double kLeastCpu = 0.01;
// Children count for so much CPU time: who starts them does so in bursts.
constexpr double kMemory = 10;

// A short call, like stat(2), and a page fault take about as long each. What is
// left of the time in the kernel may be calls, or the clearing of large pages.
// The kernel counts in ticks, and each program begins in there.
constexpr double kShortCall = 1e-6;
constexpr double kFault = 1e-6;
constexpr double kTicks = 0.015;
constexpr double kBeginning = 0.05;
// Reads and writes with which a program begins: its libraries and modules.
constexpr std::uint64_t kTransfersOfBeginning = 500;

// Whether it was calls is found out by going away, once that costs little of
// what the program has used. What was seen there holds as long, and longer the
// later it was: so all such attempts together cost little.
constexpr Nanos kAttempt = 10s;
constexpr int kSeenHolds = 10;

void Smooth(double& average, double latest) {
  average += (latest - average) * kNewest;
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
  now.guessed =
      std::max(0.0, InSeconds(did.system) - (recent_ ? kTicks : kBeginning) -
                        kFault * static_cast<double>(did.faults)) /
      kShortCall / time;
  now.bytes = static_cast<double>(did.bytes) / time;
  if (recent_) {
    Smooth(recent_->cpu, now.cpu);
    Smooth(recent_->calls, now.calls);
    Smooth(recent_->guessed, now.guessed);
    Smooth(recent_->bytes, now.bytes);
  } else {
    recent_ = now;
  }
  double left = std::exp(-cpu / kMemory);
  children_ = children_ * left + static_cast<double>(did.children);
  cpu_ = cpu_ * left + cpu;
}

CallRates::Rates CallRates::OfBeginner(HomeCounts did, bool is_known) {
  did.time = std::max<Nanos>(10ms, did.time);
  did.cpu = did.time;  // not in ticks
  did.transfers -= std::min(did.transfers, kTransfersOfBeginning);
  did.waits -= std::min(did.waits, kTransfersOfBeginning);
  // Of a known program nothing is guessed from its time in the kernel.
  did.system = is_known ? Nanos(0) : did.system;
  CallRates call_rates;
  call_rates.AtHome(did);
  return call_rates.Expected(did.cpu);
}

void CallRates::Away(const AwayCounts& did, Nanos used) {
  double time = InSeconds(did.time);
  if (time <= 0) {
    return;
  }
  double cpus = std::max(1.0, did.cpus);
  double link = InSeconds(did.link) / time;
  double waiting = std::min(1.0, link / cpus);
  // Its node tells its CPU time later: it is what the way leaves, at most.
  double cpu = std::max(kLeastCpu, cpus - std::min(cpus, link));
  Rates now;
  now.calls = static_cast<double>(did.calls) / time / cpu;
  now.returns = static_cast<double>(did.returns) / time / cpu;
  now.bytes = 0;  // they are a part of what its calls cost
  if (std::exchange(arrived_, false) || !away_) {
    away_ = RemotePeriod{now, used};
    waiting_ = waiting;
    return;
  }
  Smooth(away_->rates.calls, now.calls);
  Smooth(away_->rates.returns, now.returns);
  away_->used = used;
  Smooth(waiting_, waiting);
}

void CallRates::Arrive() {
  arrived_ = true;
  waiting_ = 0;
}

CallRates::Rates CallRates::Expected(Nanos used) const {
  Rates expected;
  if (recent_) {
    double cpu = std::max(kLeastCpu, recent_->cpu);
    expected.calls = recent_->calls / cpu;
    expected.bytes = recent_->bytes / cpu;
  }
  expected.returns = children_ / std::max(kLeastCpu, cpu_);
  bool holds = away_ && used - away_->used <
                            std::max(kAttempt, kSeenHolds * away_->used);
  if (holds) {
    expected.calls = std::max(expected.calls, away_->rates.calls);
    expected.returns = std::max(expected.returns, away_->rates.returns);
  } else if (recent_ && used < kAttempt) {
    expected.calls = std::max(
        expected.calls, recent_->guessed / std::max(kLeastCpu, recent_->cpu));
  }
  return expected;
}

}  // namespace ssi::balancer
