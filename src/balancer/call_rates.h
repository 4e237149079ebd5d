// What a program does besides computing.
#ifndef SSI_BALANCER_CALL_RATES_H_
#define SSI_BALANCER_CALL_RATES_H_

#include <cstdint>
#include <optional>

#include "base/clock.h"

namespace ssi::balancer {

// What a process has done at home since the last look, as far as /proc tells.
struct HomeCounts {
  Nanos time{};
  Nanos cpu{};
  Nanos system{};               // of that, in the kernel
  std::uint64_t transfers = 0;  // reads and writes
  std::uint64_t bytes = 0;      // that they moved
  std::uint64_t waits = 0;      // for something else than a CPU
  std::uint64_t faults = 0;     // of pages, which are no calls
  std::uint64_t children = 0;   // that it has started
};

// What a guest has done since the last look, as home has seen it.
struct AwayCounts {
  Nanos time{};
  double cpus = 1;            // that it can use at once
  std::uint64_t calls = 0;    // that home answered
  std::uint64_t returns = 0;  // for a call that home alone can make
  Nanos link{};                // that it spent for both, beyond their work
};

// How often a program asks for home, for each second of CPU time. Away that is
// seen, and holds for a while after the return; at home it is inferred.
//
// Owner:   who measures a process; a new one after each exec.
// Threads: none of its own; a plain value.
class CallRates {
 public:
  void AtHome(const HomeCounts& did);
  // `used`: CPU time of the program so far.
  void Away(const AwayCounts& did, Nanos used);

  struct Rates {
    double calls = 0;
    double bytes = 0;
    double returns = 0;
  };
  // Of a process at home, if it went away.
  [[nodiscard]] Rates Expected(Nanos used) const;
  // The same of one that is seen for the first time. `did`: in all its life,
  // whose `time` is CPU time.
  static Rates OfBeginner(HomeCounts did, bool is_known);
  // Of one that is away.
  [[nodiscard]] Rates Seen(Nanos used) const {
    return away_ && !arrived_ ? away_->rates : Expected(used);
  }
  // The part of its time away that it has spent on the way, lately.
  [[nodiscard]] double waiting() const { return waiting_; }
  // It begins anew where it has come to.
  void Arrive();

 private:
  // Of the last seconds, each second.
  struct Recent {
    double cpu = 0;
    double calls = 0;    // of which there were that many at least
    double guessed = 0;  // and maybe that many
    double bytes = 0;
  };
  struct RemotePeriod {
    Rates rates;
    Nanos used{};  // when that was
  };

  std::optional<Recent> recent_;
  // Children and CPU time, both less and less the longer they are over.
  double children_ = 0;
  double cpu_ = 0;
  std::optional<RemotePeriod> away_;
  bool arrived_ = true;
  double waiting_ = 0;
};

}  // namespace ssi::balancer

#endif  // SSI_BALANCER_CALL_RATES_H_
