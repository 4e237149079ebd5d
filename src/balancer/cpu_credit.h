#ifndef SSI_BALANCER_CPU_CREDIT_H_
#define SSI_BALANCER_CPU_CREDIT_H_

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "base/clock.h"

namespace ssi::balancer {

// Tells programs that compute from those that have used much time in a long
// life, as an editor has. Each has a credit: it grows with the time in which
// the process computes or waits for a CPU, and shrinks with all other time. So
// one that rests for half of its time never gets any.
class CpuCredit {
 public:
  static constexpr Nanos kEnough = std::chrono::seconds(10);
  // So long a rest is forgiven at most.
  static constexpr Nanos kMost = std::chrono::seconds(60);

  struct Sample {
    std::int32_t pid = 0;
    Nanos started{};
    Nanos busy{};  // of all its threads, so far
  };

  // `samples`: of those that may have done something since the last look.
  void Look(const std::vector<Sample>& samples, Nanos now);
  [[nodiscard]] Nanos CreditOf(std::int32_t pid) const;
  // Those with at least so much.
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
