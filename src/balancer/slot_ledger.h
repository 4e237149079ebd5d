// Divides a node's CPUs, memory and GPUs among batches of direct tasks and jobs
// that place their programs. Pure; the daemon's TaskAdmission and GuestSlots
// report the demand and pass on the grants.
#ifndef SSI_BALANCER_SLOT_LEDGER_H_
#define SSI_BALANCER_SLOT_LEDGER_H_

#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "balancer/resources.h"
#include "base/clock.h"

namespace ssi::balancer {

// A slot is the room for one task. It is never revoked: a batch that holds more
// than its quota returns slots as its tasks end.
//
// Batches without a slot queue for their first. The rest of the node is divided
// by dominant resource fairness. If the queue does not advance for a turn, all
// batches in its way get a quota of 0, since any of them may finish a task
// first.
//
// Owner:      TaskAdmission.
// Threads:    none of its own; a plain value.
// Invariants: slots do not overlap, and no grant exceeds the capacity.
class SlotLedger {
 public:
  struct Slot {
    std::vector<unsigned> cpus;
    std::vector<unsigned> gpus;  // from 0
  };
  struct Grant {
    std::string batch;
    std::vector<Slot> more;
    unsigned quota = 0;
  };
  static constexpr Nanos kTurn = std::chrono::seconds(2);

  explicit SlotLedger(const std::vector<unsigned>& cpus, unsigned gpus = 0);

  // The initial capacity is zero, as for a closed node.
  void SetCapacity(Resources capacity);
  // `size` is that of each of the batch's slots, and has at least one CPU.
  void Add(const std::string& batch, const Resources& size);
  void Remove(const std::string& batch);
  // `slots` includes those that it holds.
  void Want(const std::string& batch, unsigned slots);
  // Ignores a slot that the batch does not hold.
  void Return(const std::string& batch, unsigned first_cpu);
  // A batch keeps a quota for one turn, by default from its first slot on.
  void StartTurn(const std::string& batch, Nanos at);

  // A job has an account like a batch, but knows only the number of its slots.
  struct Lease {
    unsigned cpus = 1;
    std::uint64_t memory = 0;
    unsigned used = 0;    // these take free CPUs even beyond its quota
    unsigned wanted = 0;  // including those in use
  };
  // Adds or updates the account, and takes back idle slots beyond its quota.
  // Returns how many slots the job may fill.
  unsigned Renew(const std::string& job, const Lease& lease, Nanos now);

  // Call after changes, and periodically.
  void Distribute(Nanos now);
  // Returns what has changed for batches since the last call.
  std::vector<Grant> TakeGrants();

  [[nodiscard]] std::size_t HeldBy(const std::string& batch) const;
  // By batches. The processes of jobs are counted as guests.
  [[nodiscard]] Resources Reserved() const;

 private:
  struct Account {
    std::string batch;
    Resources size;
    unsigned wanted = 0;
    std::optional<unsigned> used;   // set for a job
    std::map<unsigned, Slot> held;  // by first CPU
    Nanos turn_began{};
    unsigned quota = 0;
    unsigned reported_quota = 0;
    std::vector<Slot> unreported;

    [[nodiscard]] Resources Held() const;
  };
  using Accounts = std::list<Account>;

  Accounts::iterator Find(const std::string& batch);
  [[nodiscard]] Resources Unreserved() const;
  // Returns the waiting batches that fit into `room` without delaying the first
  // one that does not.
  std::vector<Account*> Admissible(Resources room);
  [[nodiscard]] bool IsWaiting(const Account& account) const;
  void GiveSlot(Account& account);
  void Release(const Slot& slot);
  void CoverUse(Nanos now);
  void ComputeQuotas();
  void DrainFor(const Account& head, Nanos now);

  std::set<unsigned> free_cpus_;
  unsigned cpu_count_;
  std::set<unsigned> free_gpus_;
  unsigned gpu_count_;
  Resources capacity_;
  Accounts accounts_;  // in queue order
  std::string head_;   // the first waiting batch
  Nanos head_since_{};
};

}  // namespace ssi::balancer

#endif  // SSI_BALANCER_SLOT_LEDGER_H_
