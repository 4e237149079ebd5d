#include "balancer/cpu_credit.h"

#include <algorithm>
#include <utility>

namespace ssi::balancer {

namespace {

Nanos Credited(Nanos credit, Nanos busy, Nanos passed) {
  busy = std::clamp(busy, Nanos(0), std::max(Nanos(0), passed));
  return std::clamp(credit + busy - (passed - busy), Nanos(0),
                    CpuCredit::kMaxCredit);
}

}  // namespace

Nanos CpuCredit::CreditAfter(const Sample& sample, Nanos now) const {
  auto known = accounts_.find(sample.pid);
  if (known != accounts_.end() &&
      known->second.last.started == sample.started) {
    return Credited(known->second.credit, sample.busy - known->second.last.busy,
                    now - *looked_);
  }
  // The whole lifetime counts, unless the process already existed at the
  // previous sample and was idle. Start times have a resolution of one tick.
  constexpr Nanos kTick = std::chrono::milliseconds(10);
  const bool has_rested = looked_ && sample.started + kTick < *looked_;
  return has_rested ? Nanos(0)
                    : Credited(Nanos(0), sample.busy, now - sample.started);
}

void CpuCredit::Look(const std::vector<Sample>& samples, Nanos now) {
  std::map<std::int32_t, Account> next;
  for (const auto& sample : samples) {
    next[sample.pid] = {sample, CreditAfter(sample, now)};
  }
  for (const auto& [pid, account] : accounts_) {
    const Nanos left = Credited(account.credit, Nanos(0), now - *looked_);
    if (left > Nanos(0)) {
      next.try_emplace(pid, Account{account.last, left});
    }
  }
  accounts_ = std::move(next);
  looked_ = now;
}

Nanos CpuCredit::CreditOf(std::int32_t pid) const {
  auto known = accounts_.find(pid);
  return known == accounts_.end() ? Nanos(0) : known->second.credit;
}

std::vector<std::int32_t> CpuCredit::With(Nanos credit) const {
  std::vector<std::int32_t> pids;
  for (const auto& [pid, account] : accounts_) {
    if (account.credit >= credit) {
      pids.push_back(pid);
    }
  }
  return pids;
}

}  // namespace ssi::balancer
