#include "balancer/arrivals.h"

#include <algorithm>

#include "base/files.h"

namespace ssi::balancer {

namespace {
constexpr double kMaxWork = 1000;  // threads of one process
}  // namespace

void Arrivals::Forget(Nanos now) {
  std::erase_if(expected_, [now](const Expected& one) {
    return now - one.since >= kLimit;
  });
}

Status Arrivals::Expect(const Arrival& arrival, unsigned guests,
                        const GuestLimits& limits, Nanos now) {
  Settle(arrival.job, arrival.pid);  // in case this is a retry
  if (!limits.closed.empty()) {
    return Fail(ErrorCode::kDenied, "{}", limits.closed);
  }
  if (limits.guest_limit != 0 && guests + count(now) >= limits.guest_limit) {
    return Fail(ErrorCode::kDenied, "it has reached its limit of {} guests",
                guests + count(now));
  }
  if (limits.memory_left) {
    std::uint64_t left =
        *limits.memory_left - std::min(memory(now), *limits.memory_left);
    if (arrival.memory > left) {
      return Fail(ErrorCode::kDenied,
                  "it has only {} left for guests, and {} is needed",
                  FormatSize(left), FormatSize(arrival.memory));
    }
  }
  if (limits.time_left && kMinResidenceToTransferRatio * arrival.seconds >
                              InSeconds(*limits.time_left)) {
    return Fail(ErrorCode::kDenied,
                "it may be reclaimed in {:.0f} s, and the transfer takes "
                "{:.1f} s each way",
                InSeconds(*limits.time_left), arrival.seconds);
  }
  bool other = std::ranges::any_of(expected_, [&](const Expected& one) {
    return one.arrival.work > 0 && one.arrival.home != arrival.home;
  });
  if (other && arrival.work > 0 && !arrival.has_slot) {
    return Fail(ErrorCode::kRetry,
                "another process is already migrating there");
  }
  expected_.push_back({arrival, now});
  // The value comes from the home node and is not trusted.
  double& work = expected_.back().arrival.work;
  work = work > 0 && !arrival.has_slot ? std::min(work, kMaxWork) : 0;
  return {};
}

void Arrivals::Settle(const std::string& job, std::int32_t pid) {
  std::erase_if(expected_, [&](const Expected& one) {
    return one.arrival.pid == pid && one.arrival.job == job;
  });
}

unsigned Arrivals::count(Nanos now) {
  Forget(now);
  return static_cast<unsigned>(expected_.size());
}

unsigned Arrivals::CountOf(const std::string& job, Nanos now) const {
  return static_cast<unsigned>(
      std::ranges::count_if(expected_, [&](const Expected& one) {
        return one.arrival.job == job && now - one.since < kLimit;
      }));
}

double Arrivals::work(Nanos now) {
  Forget(now);
  double sum = 0;
  for (const auto& one : expected_) {
    sum += kInTransitFactor * one.arrival.work;
  }
  return sum;
}

std::uint64_t Arrivals::memory(Nanos now) {
  Forget(now);
  std::uint64_t sum = 0;
  for (const auto& one : expected_) {
    sum += one.arrival.memory;
  }
  return sum;
}

}  // namespace ssi::balancer
