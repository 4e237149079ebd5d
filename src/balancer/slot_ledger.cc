#include "balancer/slot_ledger.h"

#include <algorithm>
#include <utility>

namespace ssi::balancer {

namespace {

double DominantShare(const Resources& size, const Resources& capacity) {
  auto share = [](std::uint64_t part, std::uint64_t all) {
    return all == 0 ? 0 : static_cast<double>(part) / static_cast<double>(all);
  };
  return std::max(
      {share(size.cpus, capacity.cpus), share(size.memory, capacity.memory),
       share(size.tasks, capacity.tasks), share(size.gpus, capacity.gpus)});
}

std::vector<unsigned> TakeLowest(std::set<unsigned>& free, unsigned count) {
  const auto end = std::next(free.begin(), count);
  std::vector<unsigned> taken(free.begin(), end);
  free.erase(free.begin(), end);
  return taken;
}

}  // namespace

SlotLedger::SlotLedger(const std::vector<unsigned>& cpus, unsigned gpus)
    : free_cpus_(cpus.begin(), cpus.end()),
      cpu_count_(static_cast<unsigned>(free_cpus_.size())),
      gpu_count_(gpus) {
  for (unsigned gpu = 0; gpu < gpus; ++gpu) {
    free_gpus_.insert(gpu);
  }
}

void SlotLedger::SetCapacity(Resources capacity) {
  capacity_ = capacity;
  capacity_.cpus = std::min(capacity.cpus, cpu_count_);
  capacity_.gpus = std::min(capacity.gpus, gpu_count_);
}

SlotLedger::Accounts::iterator SlotLedger::Find(const std::string& batch) {
  return std::ranges::find(accounts_, batch, &Account::batch);
}

void SlotLedger::Add(const std::string& batch, const Resources& size) {
  Account& account = accounts_.emplace_back();
  account.batch = batch;
  account.size = size;
  account.size.tasks = 1;
}

void SlotLedger::Remove(const std::string& batch) {
  if (const auto account = Find(batch); account != accounts_.end()) {
    for (const auto& [first, slot] : account->held) {
      Release(slot);
    }
    accounts_.erase(account);
  }
}

void SlotLedger::Want(const std::string& batch, unsigned slots) {
  const auto account = Find(batch);
  if (account != accounts_.end() &&
      std::exchange(account->wanted, slots) == 0) {
    accounts_.splice(accounts_.end(), accounts_, account);
  }
}

void SlotLedger::Return(const std::string& batch, unsigned first_cpu) {
  const auto account = Find(batch);
  if (account == accounts_.end() || !account->held.contains(first_cpu)) {
    return;
  }
  Release(account->held[first_cpu]);
  account->held.erase(first_cpu);
  if (account->held.empty()) {
    accounts_.splice(accounts_.end(), accounts_, account);
  }
}

void SlotLedger::StartTurn(const std::string& batch, Nanos at) {
  if (const auto account = Find(batch); account != accounts_.end()) {
    account->turn_began = at;
  }
}

std::size_t SlotLedger::HeldBy(const std::string& batch) const {
  const auto account = std::ranges::find(accounts_, batch, &Account::batch);
  return account == accounts_.end() ? 0 : account->held.size();
}

unsigned SlotLedger::Renew(const std::string& job, const Lease& lease,
                           Nanos now) {
  auto account = Find(job);
  if (account == accounts_.end() || account->size.cpus != lease.cpus) {
    Remove(job);
    Add(job, {lease.cpus, lease.memory});
    account = Find(job);
  }
  account->size.memory = lease.memory;
  account->used = lease.used;
  Want(job, lease.wanted);
  Distribute(now);
  while (account->held.size() > std::max(lease.used, account->quota)) {
    Return(job, account->held.rbegin()->first);
  }
  return std::min(account->quota, account->Held().tasks);
}

Resources SlotLedger::Account::Held() const {
  const auto slots = static_cast<unsigned>(held.size());
  return {slots * size.cpus, slots * size.memory, slots, slots * size.gpus};
}

Resources SlotLedger::Reserved() const {
  Resources sum;
  for (const Account& account : accounts_) {
    const Resources held = account.used ? Resources() : account.Held();
    sum.cpus += held.cpus;
    sum.memory += held.memory;
    sum.tasks += held.tasks;
    sum.gpus += held.gpus;
  }
  return sum;
}

Resources SlotLedger::Unreserved() const {
  Resources left = capacity_;
  for (const Account& account : accounts_) {
    left.Subtract(account.Held());
  }
  return left;
}

// A batch that is too large for the present capacity holds up nobody.
bool SlotLedger::IsWaiting(const Account& account) const {
  return account.held.empty() && account.wanted > 0 &&
         capacity_.Covers(account.size);
}

std::vector<SlotLedger::Account*> SlotLedger::Admissible(Resources room) {
  std::vector<Account*> admissible;
  bool is_blocked = false;
  for (Account& account : accounts_) {
    if (!IsWaiting(account)) {
      continue;
    }
    if (room.Covers(account.size)) {
      admissible.push_back(&account);
    } else if (std::exchange(is_blocked, true)) {
      continue;
    }
    room.Subtract(account.size);
  }
  return admissible;
}

void SlotLedger::GiveSlot(Account& account) {
  const Slot slot{TakeLowest(free_cpus_, account.size.cpus),
                  TakeLowest(free_gpus_, account.size.gpus)};
  if (!account.used) {
    account.unreported.push_back(slot);
  }
  account.held[slot.cpus.front()] = slot;
}

void SlotLedger::Release(const Slot& slot) {
  free_cpus_.insert(slot.cpus.begin(), slot.cpus.end());
  free_gpus_.insert(slot.gpus.begin(), slot.gpus.end());
}

void SlotLedger::CoverUse(Nanos now) {
  for (Account& account : accounts_) {
    while (account.held.size() < account.used.value_or(0) &&
           free_cpus_.size() >= account.size.cpus) {
      if (account.held.empty()) {
        account.turn_began = now;
      }
      GiveSlot(account);
    }
  }
}

void SlotLedger::ComputeQuotas() {
  Resources room = capacity_;
  std::multimap<double, Account*> by_share;
  auto raise_quota = [&](Account& account) {
    if (account.quota < account.wanted && room.Covers(account.size)) {
      room.Subtract(account.size);
      ++account.quota;
      by_share.emplace(account.quota * DominantShare(account.size, capacity_),
                       &account);
    }
  };
  for (Account& account : accounts_) {
    account.quota = 0;
    if (!account.held.empty()) {
      raise_quota(account);
    }
  }
  for (Account* account : Admissible(room)) {
    raise_quota(*account);
  }
  while (!by_share.empty()) {
    Account& smallest = *by_share.begin()->second;
    by_share.erase(by_share.begin());
    raise_quota(smallest);
  }
}

void SlotLedger::DrainFor(const Account& head, Nanos now) {
  Resources lacking = head.size;
  lacking.Subtract(Unreserved());
  for (Account& account : accounts_) {
    const bool is_in_the_way =
        lacking.cpus > 0 || lacking.tasks > 0 ||
        (lacking.memory > 0 && account.size.memory > 0) ||
        (lacking.gpus > 0 && account.size.gpus > 0);
    if (!account.held.empty() && now - account.turn_began >= kTurn &&
        is_in_the_way) {
      account.quota = 0;
    }
  }
}

void SlotLedger::Distribute(Nanos now) {
  CoverUse(now);
  for (Account* account : Admissible(Unreserved())) {
    GiveSlot(*account);
    account->turn_began = now;
  }
  ComputeQuotas();
  Resources room = Unreserved();
  const auto head = std::ranges::find_if(
      accounts_, [this](const Account& account) { return IsWaiting(account); });
  if (head == accounts_.end()) {
    head_.clear();
  } else if (head_ != head->batch) {
    head_ = head->batch;
    head_since_ = now;
  } else if (now - head_since_ >= kTurn) {
    DrainFor(*head, now);
    room.Subtract(head->size);
  }
  for (Account& account : accounts_) {
    while (!account.held.empty() && account.held.size() < account.quota &&
           room.Covers(account.size)) {
      room.Subtract(account.size);
      GiveSlot(account);
    }
  }
}

std::vector<SlotLedger::Grant> SlotLedger::TakeGrants() {
  std::vector<Grant> grants;
  for (Account& account : accounts_) {
    if (!account.used && (account.quota != account.reported_quota ||
                          !account.unreported.empty())) {
      account.reported_quota = account.quota;
      grants.push_back({account.batch, std::exchange(account.unreported, {}),
                        account.quota});
    }
  }
  return grants;
}

}  // namespace ssi::balancer
