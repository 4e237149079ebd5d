#include "node/hosting/guest_slots.h"

#include <algorithm>

#include "base/files.h"

namespace ssi {

namespace {

// Sets jobs apart from the task hosts in the ledger.
std::string AccountOfJob(const std::string& job) {
  return "job " + job;
}

}  // namespace

void GuestSlots::Record(const wire::SlotsRequest& request, Nanos now) {
  constexpr unsigned kMostSlots = 1 << 20;
  constexpr std::size_t kMostLeases = 10'000;
  constexpr std::size_t kLongestId = 256;
  const std::string& job = request.job();
  const unsigned used = request.used().count(node_) == 0
                            ? 0
                            : std::min(request.used().at(node_), kMostSlots);
  const unsigned wanted = used + std::min(request.wanted(), kMostSlots);
  if (wanted == 0) {
    End(job);
  } else if (job.size() <= kLongestId &&
             (leases_.size() < kMostLeases || leases_.contains(job))) {
    leases_[job] = {{request.cpus(), request.memory(), used, wanted},
                    now + kLeaseTime};
  }
}

wire::SlotsResponse GuestSlots::Grant(const std::string& job,
                                      const Offer& offer, Nanos now) {
  wire::SlotsResponse response;
  const auto found = leases_.find(job);
  response.set_waits_for(offer.closed);
  if (found != leases_.end() &&
      found->second.lease.memory > offer.largest_slot.memory) {
    response.set_waits_for(
        fmt::format("a program needs {} of memory, and it offers {}",
                    FormatSize(found->second.lease.memory),
                    FormatSize(offer.largest_slot.memory)));
  }
  if (!response.waits_for().empty()) {
    End(job);
    return response;
  }
  wire::NodeSlots& here = *response.add_nodes();
  here.set_node(node_);
  here.set_memory_free(offer.memory_free);
  if (found == leases_.end()) {
    return response;
  }
  auto& lease = found->second.lease;
  // Unlike a direct task, a process makes do with a smaller node.
  lease.cpus = std::clamp(lease.cpus, 1U, offer.largest_slot.cpus);
  const std::uint64_t fit =
      offer.memory_free / std::max<std::uint64_t>(1, lease.memory);
  if (fit < lease.wanted - lease.used) {
    lease.wanted = lease.used + static_cast<unsigned>(fit);
    response.set_waits_for("it is short of memory");
  }
  here.set_slots(ledger_.Renew(AccountOfJob(job), lease, now));
  return response;
}

void GuestSlots::End(const std::string& job) {
  ledger_.Remove(AccountOfJob(job));
  leases_.erase(job);
}

void GuestSlots::Expire(Nanos now) {
  std::erase_if(leases_, [this, now](const auto& entry) {
    const bool is_over = now >= entry.second.expires;
    if (is_over) {
      ledger_.Remove(AccountOfJob(entry.first));
    }
    return is_over;
  });
}

unsigned GuestSlots::HeldBy(const std::string& job) const {
  return static_cast<unsigned>(ledger_.HeldBy(AccountOfJob(job)));
}

unsigned GuestSlots::UsedCpus() const {
  unsigned cpus = 0;
  for (const auto& [job, entry] : leases_) {
    cpus += std::min(entry.lease.used, HeldBy(job)) * entry.lease.cpus;
  }
  return cpus;
}

GuestUsage GuestSlots::Uncovered(
    const std::map<std::string, GuestUsage>& by_job) const {
  GuestUsage sum;
  for (const auto& [job, usage] : by_job) {
    const std::uint64_t memory = usage.memory + usage.promised;
    const auto found = leases_.find(job);
    if (found == leases_.end()) {
      sum.guests += usage.guests;
      sum.work += usage.work;
      sum.memory += memory;
    } else {
      // The list may still have a guest whose slot is being reused.
      const auto& lease = found->second.lease;
      const unsigned slots = std::max(lease.used, usage.guests);
      sum.memory += memory - std::min(memory, slots * lease.memory);
    }
  }
  return sum;
}

}  // namespace ssi
