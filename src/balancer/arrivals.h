#ifndef SSI_BALANCER_ARRIVALS_H_
#define SSI_BALANCER_ARRIVALS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/result.h"

namespace ssi::balancer {

struct Arrival {
  std::string job;
  std::int32_t pid = 0;
  std::string home;
  std::uint64_t memory = 0;  // 0 and 0: a person sends it, and who knows
  double work = 0;
  double seconds = 0;  // that its memory takes to come
};

// What a node may have of guests.
struct GuestLimits {
  std::string closed;        // why it takes none; empty: it does
  unsigned most_guests = 0;  // 0: no limit
  // For guests: what the limit of all of them leaves, or the node's memory.
  std::optional<std::uint64_t> memory_left;
  // For how long they can expect to stay; nothing: no end is in sight.
  std::optional<Nanos> time_left;
};

// What is on its way to a node and is not seen there yet: a place is kept for
// it, so that what several homes send at once does not exceed the limits.
//
// Owner:   the daemon.
// Threads: none of its own; a plain value.
class Arrivals {
 public:
  // A process that was sent counts so much more than it will: others may be on
  // their way, too (MOSIX does the same).
  static constexpr double kJustSent = 1.3;
  // What has not come by then does not.
  static constexpr Nanos kLimit = std::chrono::seconds(5);

  // Keeps a place for it; kDenied where the node does not take it, kRetry where
  // that is over in a moment: the balancers of different homes send one process
  // at a time. `guests`: that are there.
  Status Expect(const Arrival& arrival, unsigned guests,
                const GuestLimits& limits, Nanos now);
  // It is there, or will not come.
  void Settle(const std::string& job, std::int32_t pid);

  // Of all that are expected.
  [[nodiscard]] unsigned count(Nanos now);
  [[nodiscard]] double work(Nanos now);
  [[nodiscard]] std::uint64_t memory(Nanos now);

 private:
  struct Expected {
    Arrival arrival;
    Nanos since{};
  };
  void Forget(Nanos now);

  std::vector<Expected> expected_;
};

}  // namespace ssi::balancer

#endif  // SSI_BALANCER_ARRIVALS_H_
