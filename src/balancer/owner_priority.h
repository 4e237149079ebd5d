// Decides when guests must yield a node to its owner, that is, to the workload
// that does not belong to ssi. The daemon's Hosting feeds it load samples and
// acts on the result.
#ifndef SSI_BALANCER_OWNER_PRIORITY_H_
#define SSI_BALANCER_OWNER_PRIORITY_H_

#include <optional>

#include "base/clock.h"

namespace ssi::balancer {

// The owner needs the node when the owner's programs must share CPUs with
// guests, or under memory pressure. Guests must then leave, and none is
// admitted until the node has been quiet for a while. A node without guests is
// closed while the owner's programs run and reopens immediately afterwards.
//
// Owner:   the daemon.
// Threads: none of its own; a plain value.
class OwnerPriority {
 public:
  struct Load {
    // Runnable threads that do not belong to ssi: recent average and current
    // value.
    double owner = 0;
    double owner_now = 0;
    double runnable = 0;  // all runnable threads
    double cpus = 1;
    double memory_pressure = 0;
    unsigned guests = 0;
  };
  static constexpr Nanos kCalm = std::chrono::seconds(5);

  // Call periodically. Returns true if the owner needs the node.
  bool Look(const Load& load, Nanos now);
  [[nodiscard]] bool needs() const { return needs_; }
  // Predicts that the owner remains idle for as long again as so far. Returns
  // nullopt if the owner has never needed the node.
  [[nodiscard]] std::optional<Nanos> ExpectedIdleTime(Nanos now) const {
    return busy_at_ ? std::optional(now - *busy_at_) : std::nullopt;
  }
  // Returns how many guests fit without sharing a CPU with the owner, or 0 if
  // the owner's load is negligible. With more guests, all would be evicted and
  // then return.
  static unsigned Room(const Load& load);

 private:
  bool needs_ = false;
  bool had_guests_ = false;       // since the owner became busy
  std::optional<Nanos> busy_at_;  // when the owner was last busy
};

}  // namespace ssi::balancer

#endif  // SSI_BALANCER_OWNER_PRIORITY_H_
