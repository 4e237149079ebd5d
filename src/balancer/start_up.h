// Tells when a new program has finished its start-up and computes, and where
// its next runs should begin. Pure; used by PlacementQueue.
#ifndef SSI_BALANCER_START_UP_H_
#define SSI_BALANCER_START_UP_H_

#include <cstdint>
#include <optional>
#include <string>

#include "balancer/costs.h"
#include "balancer/program_stats.h"

namespace ssi::balancer {

// Cumulative counters of a process at home.
struct HomeSample {
  Nanos cpu{};
  Nanos system{};               // the kernel's part
  std::uint64_t transfers = 0;  // reads and writes
  std::uint64_t bytes = 0;
  std::uint64_t faults = 0;
  std::uint64_t memory = 0;
  bool is_runnable = false;
};

// What leaving home costs, and what it may cost.
struct Terms {
  Costs link{};
  // Seconds of waiting for the link that a second of computing justifies. It
  // grows with the competition for home's CPUs.
  double tolerance = 0.25;
};

// Looks for a stretch of CPU time with few calls. Earlier calls do not count
// against the program.
class StartUpMeter {
 public:
  // `first` is the sample at the exec.
  explicit StartUpMeter(const HomeSample& first = {})
      : first_(first), window_(first) {}

  // Returns the start-up so far if the process computes now.
  std::optional<StartUp> Add(const HomeSample& now, const Terms& terms);
  // Whether the current stretch has had few calls so far.
  [[nodiscard]] bool is_quiet() const { return is_quiet_; }
  void OnFork() { ++forks_; }
  [[nodiscard]] Nanos UsedAt(Nanos cpu) const { return cpu - first_.cpu; }

 private:
  HomeSample first_;
  HomeSample window_;  // where the current stretch began
  std::uint64_t forks_ = 0;
  std::uint64_t forks_before_window_ = 0;
  bool is_quiet_ = true;
};

enum class Plan : std::uint8_t {
  kTrivial,    // hardly uses a CPU, and never waits
  kHome,       // unknown, short or tied to home
  kHomeFirst,  // starts up at home, and then needs a slot
  kAway,       // can begin on another node
};
Plan PlanFor(const ProgramStats& stats, const std::string& program,
             const Terms& terms);

// Whether a run that has computed for `used` gains by leaving with its memory.
bool IsWorthSending(const ProgramStats& stats, const std::string& program,
                    Nanos used, std::uint64_t memory, const Terms& terms);

}  // namespace ssi::balancer

#endif  // SSI_BALANCER_START_UP_H_
