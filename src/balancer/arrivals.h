// Admission control for incoming migrations: reserves guest slots, memory and
// CPU load for processes that a node has accepted but that have not arrived.
// Used by GuestHosts in the daemon and by the simulator.
#ifndef SSI_BALANCER_ARRIVALS_H_
#define SSI_BALANCER_ARRIVALS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/result.h"

namespace ssi::balancer {

// Minimum ratio of the expected time on this node to the transfer time. At a
// ratio of four, a process that runs twice as fast here just breaks even on the
// two transfers.
constexpr double kMinResidenceToTransferRatio = 10;

struct Arrival {
  std::string job;
  std::int32_t pid = 0;
  std::string home;
  std::uint64_t memory = 0;  // with `work`: 0 if unknown (manual migration)
  double work = 0;
  double seconds = 0;     // estimated transfer time of its memory
  bool has_slot = false;  // its CPU is reserved already (slot_ledger.h)
};

// A node's limits on guests.
struct GuestLimits {
  std::string closed;        // why guests are refused; empty if accepted
  unsigned guest_limit = 0;  // 0: no limit
  // Memory available to guests: the unused part of their common limit, or of
  // the node's memory.
  std::optional<std::uint64_t> memory_left;
  // How long guests can expect to remain; nullopt if indefinitely.
  std::optional<Nanos> time_left;
};

// The reservations keep concurrent migrations from several home nodes within
// the limits.
//
// Owner:   the daemon.
// Threads: none of its own; a plain value.
class Arrivals {
 public:
  // Factor by which the load of a process in transit is overstated, because
  // others may be in transit too (MOSIX does the same).
  static constexpr double kInTransitFactor = 1.3;
  // A reservation expires after this time.
  static constexpr Nanos kLimit = std::chrono::seconds(5);

  // Makes a reservation. Fails with kDenied if the node refuses the process, or
  // with kRetry while the balancer of another home node has a process in
  // transit. `guests` is the number of guests already present.
  Status Expect(const Arrival& arrival, unsigned guests,
                const GuestLimits& limits, Nanos now);
  // Releases the reservation of a process that has arrived or will not arrive.
  void Settle(const std::string& job, std::int32_t pid);

  // Totals over all reservations.
  [[nodiscard]] unsigned count(Nanos now);
  [[nodiscard]] unsigned CountOf(const std::string& job, Nanos now) const;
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
