// Leases this node's slots to the jobs of other nodes that place their programs
// here. They come from the ledger of the direct tasks. Does no I/O.
#ifndef SSI_NODE_HOSTING_GUEST_SLOTS_H_
#define SSI_NODE_HOSTING_GUEST_SLOTS_H_

#include <cstdint>
#include <map>
#include <string>

#include "balancer/slot_ledger.h"
#include "node/hosting/guest_usage.h"
#include "proto/control.pb.h"

namespace ssi {

// Owner:   Hosting.
// Threads: event loop thread only.
class GuestSlots {
 public:
  static constexpr Nanos kLeaseTime = std::chrono::seconds(3);
  // What the node offers to a job at present.
  struct Offer {
    std::string closed;  // why nothing; empty if it is open
    balancer::Resources largest_slot;
    std::uint64_t memory_free = 0;
  };

  GuestSlots(std::string node, balancer::SlotLedger& ledger)
      : node_(std::move(node)), ledger_(ledger) {}

  // Begins, extends or ends the lease. Update the ledger's capacity next.
  void Record(const wire::SlotsRequest& request, Nanos now);
  // Lists this node if it is open to the job, and otherwise says why not.
  wire::SlotsResponse Grant(const std::string& job, const Offer& offer,
                            Nanos now);
  void Expire(Nanos now);

  [[nodiscard]] bool empty() const { return leases_.empty(); }
  // CPUs of the slots that are filled.
  [[nodiscard]] unsigned UsedCpus() const;
  // Returns the part of the guests' usage for which no slots account.
  [[nodiscard]] GuestUsage Uncovered(
      const std::map<std::string, GuestUsage>& by_job) const;

 private:
  struct Entry {
    balancer::SlotLedger::Lease lease;
    Nanos expires{};
  };

  [[nodiscard]] unsigned HeldBy(const std::string& job) const;
  void End(const std::string& job);

  std::string node_;
  balancer::SlotLedger& ledger_;
  std::map<std::string, Entry> leases_;  // by job
};

}  // namespace ssi

#endif  // SSI_NODE_HOSTING_GUEST_SLOTS_H_
