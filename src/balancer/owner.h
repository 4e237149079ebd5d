#ifndef SSI_BALANCER_OWNER_H_
#define SSI_BALANCER_OWNER_H_

#include <optional>

#include "base/clock.h"

namespace ssi::balancer {

// Whether a node's owner needs it for himself: what he runs has to share CPUs
// with guests, or something there waits for memory. Guests have to go then, and
// none may come until it has been calm for a while. Where there are none, it is
// closed for as long as he computes, and open at once afterwards.
//
// Owner:   the daemon.
// Threads: none of its own; a plain value.
class OwnerFirst {
 public:
  struct Load {
    // Runnable threads that are not of ssi: over the last seconds, and now.
    double owner = 0;
    double owner_now = 0;
    double runnable = 0;  // all
    double cpus = 1;
    double memory_pressure = 0;
    unsigned guests = 0;
  };
  static constexpr Nanos kCalm = std::chrono::seconds(5);

  // To be called now and then. True: he needs it.
  bool Look(const Load& load, Nanos now);
  [[nodiscard]] bool needs() const { return needs_; }
  // Who has left it alone for some time is taken to do so for as long again.
  // Nothing: he has never needed it.
  [[nodiscard]] std::optional<Nanos> ExpectedCalm(Nanos now) const {
    return busy_at_ ? std::optional(now - *busy_at_) : std::nullopt;
  }
  // The most guests that share no CPU with him; 0: he computes too little to
  // matter. With more all would have to go, and would come again.
  static unsigned Room(const Load& load);

 private:
  bool needs_ = false;
  bool had_guests_ = false;       // when he began to
  std::optional<Nanos> busy_at_;  // last
};

}  // namespace ssi::balancer

#endif  // SSI_BALANCER_OWNER_H_
