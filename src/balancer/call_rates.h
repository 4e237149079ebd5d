// Estimates how often a process needs its home node, per second of CPU time:
// forwarded syscalls, I/O bytes and temporary returns home. ProcessMeter
// supplies the counters and passes the rates to the policy.
#ifndef SSI_BALANCER_CALL_RATES_H_
#define SSI_BALANCER_CALL_RATES_H_

#include <cstdint>
#include <optional>

#include "base/clock.h"

namespace ssi::balancer {

// Activity of a process at home since the last sample, according to /proc.
struct HomeCounts {
  Nanos time{};
  Nanos cpu{};
  Nanos system{};               // kernel part of `cpu`
  std::uint64_t transfers = 0;  // reads and writes
  std::uint64_t bytes = 0;      // bytes read and written
  std::uint64_t waits = 0;      // waits for anything but a CPU
  std::uint64_t faults = 0;     // page faults (not syscalls)
  std::uint64_t children = 0;   // children started
};

// Activity of a remote process since the last sample, as observed at home.
struct RemoteCounts {
  Nanos time{};
  double cpus = 1;            // CPUs it can use at once
  std::uint64_t calls = 0;    // syscalls forwarded home
  std::uint64_t returns = 0;  // returns home for a home-only syscall
  Nanos link{};               // total overhead of both
};

// The rates are measured while the process is remote, and the measurement
// remains valid for a while after it returns. At home they are inferred.
// What a program did at its start-up is forgotten once it only computes.
//
// Owner:   ProcessMeter, which starts a new one after each exec.
// Threads: none of its own; a plain value.
class CallRates {
 public:
  void AtHome(const HomeCounts& did);
  // `used`: CPU time of the program so far.
  void Away(const RemoteCounts& did, Nanos used);

  struct Rates {
    double calls = 0;
    double bytes = 0;
    double returns = 0;
  };
  // Returns the rates that a process now at home would have on a remote node.
  [[nodiscard]] Rates Expected(Nanos used) const;
  // Returns the rates of a remote process.
  [[nodiscard]] Rates Seen(Nanos used) const {
    return away_ && !arrived_ ? away_->rates : Expected(used);
  }
  // Recent fraction of its remote time that the process spent waiting for home.
  [[nodiscard]] double waiting() const { return waiting_; }
  // Restarts the measurement after a migration.
  void Arrive();

 private:
  // Per-second averages over the last few seconds.
  struct Recent {
    double cpu = 0;
    double calls = 0;    // lower bound
    double guessed = 0;  // estimate from system time
    double bytes = 0;
  };
  struct RemotePeriod {
    Rates rates;
    Nanos used{};            // CPU time when measured
    Nanos began{};           // and when first measured
    Nanos visit_validity{};  // of rates.returns, in CPU time
  };

  enum class Phase : std::uint8_t { kStarting, kStartingAway, kRunning };

  void ForgetStartup();

  Phase phase_ = Phase::kStarting;
  std::optional<Recent> recent_;
  // Children started and CPU time used, both with exponential decay.
  double children_ = 0;
  double cpu_ = 0;
  std::optional<RemotePeriod> away_;
  bool arrived_ = true;
  double waiting_ = 0;
};

}  // namespace ssi::balancer

#endif  // SSI_BALANCER_CALL_RATES_H_
