// Sums up the guests of one job when its supervisor lists them, so that an
// admission need not go through all guests. Used by GuestHosts.
#ifndef SSI_NODE_HOSTING_GUEST_USAGE_H_
#define SSI_NODE_HOSTING_GUEST_USAGE_H_

#include <cstdint>
#include <map>
#include <unordered_map>

#include "base/clock.h"
#include "proto/control.pb.h"

namespace ssi {

struct GuestUsage {
  unsigned guests = 0;
  double work = 0;  // runnable threads; a new guest counts as one
  std::uint64_t memory = 0;
  std::uint64_t promised = 0;  // declared, but not yet used
};

// Owner:   GuestHosts.
// Threads: none of its own; a plain value.
class GuestUsageMeter {
 public:
  using Needs = std::map<std::int32_t, std::uint64_t>;  // declared, by pid

  void Update(const wire::ProcessesResponse& list, const Needs& needs,
              Nanos now);
  [[nodiscard]] const GuestUsage& total() const { return total_; }

 private:
  struct Sample {
    Nanos at{};
    double busy = 0;
    double work = 1;
    Nanos listed{};
  };

  std::unordered_map<std::int32_t, Sample> samples_;
  GuestUsage total_;
};

}  // namespace ssi

#endif  // SSI_NODE_HOSTING_GUEST_USAGE_H_
