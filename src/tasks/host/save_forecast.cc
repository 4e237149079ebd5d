#include "tasks/host/save_forecast.h"

#include <algorithm>
#include <utility>

namespace ssi::tasks {

void SaveRates::Learn(const checkpoint::SaveCost& cost) {
  // Smaller amounts would measure only latencies.
  constexpr std::uint64_t kMinReadBytes = std::uint64_t{256} << 20;
  constexpr std::uint64_t kMinNewBytes = std::uint64_t{32} << 20;
  const checkpoint::PageCost& pages = cost.pages;
  if (pages.read_bytes >= kMinReadBytes) {
    seconds_per_read_byte_ = InSeconds(cost.duration - pages.write_time) /
                             static_cast<double>(pages.read_bytes);
  }
  if (pages.new_bytes >= kMinNewBytes) {
    seconds_per_new_byte_ =
        InSeconds(pages.write_time) / static_cast<double>(pages.new_bytes);
  }
}

Nanos SaveRates::TimeFor(std::uint64_t bytes, std::uint64_t new_bytes) const {
  return InNanos(
      std::min(static_cast<double>(bytes) * seconds_per_read_byte_ +
                   static_cast<double>(new_bytes) * seconds_per_new_byte_,
               1e6));
}

void ChangeForecast::OnSaved(Nanos frozen_at,
                             const checkpoint::PageCost& cost) {
  last_ = cost;
  span_ = frozen_at - std::exchange(saved_at_, frozen_at);
}

// A program soon revisits the same pages, so a shorter time may change as many.
std::uint64_t ChangeForecast::NewBytes(Nanos now, std::uint64_t bytes) const {
  if (!last_ || span_ <= Nanos(0)) {
    return bytes;
  }
  const double spans =
      std::max(1.0, InSeconds(now - saved_at_) / InSeconds(span_));
  const std::uint64_t growth = bytes - std::min(bytes, last_->read_bytes);
  return static_cast<std::uint64_t>(
      std::min(static_cast<double>(last_->new_bytes) * spans +
                   static_cast<double>(growth + last_->expiring_bytes),
               static_cast<double>(bytes)));
}

}  // namespace ssi::tasks
