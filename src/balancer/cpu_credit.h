// Detects CPU-bound processes from periodic samples of their CPU usage.
// Adoptions uses it to choose the processes to adopt automatically.
#ifndef SSI_BALANCER_CPU_CREDIT_H_
#define SSI_BALANCER_CPU_CREDIT_H_

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "base/clock.h"

namespace ssi::balancer {

// Distinguishes CPU-bound programs from those, such as editors, that accumulate
// CPU time over a long life. A process's credit grows while it is running or
// runnable and shrinks at all other times, so a process that sleeps half of the
// time never earns any.
class CpuCredit {
 public:
  static constexpr Nanos kAdoptionThreshold = std::chrono::seconds(10);
  // Cap on the credit, and thus the longest idle period that it outlasts.
  static constexpr Nanos kMaxCredit = std::chrono::seconds(60);

  struct Sample {
    std::int32_t pid = 0;
    Nanos started{};
    Nanos busy{};  // cumulative, over all threads
  };

  // `samples` covers the processes that may have run since the last call.
  void Look(const std::vector<Sample>& samples, Nanos now);
  [[nodiscard]] Nanos CreditOf(std::int32_t pid) const;
  // Returns the pids that have at least `credit`.
  [[nodiscard]] std::vector<std::int32_t> With(Nanos credit) const;

 private:
  struct Account {
    Sample last;
    Nanos credit{};
  };
  [[nodiscard]] Nanos CreditAfter(const Sample& sample, Nanos now) const;

  std::map<std::int32_t, Account> accounts_;
  std::optional<Nanos> looked_;
};

}  // namespace ssi::balancer

#endif  // SSI_BALANCER_CPU_CREDIT_H_
