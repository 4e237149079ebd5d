#include "node/hosting/guest_usage.h"

#include <algorithm>

namespace ssi {

void GuestUsageMeter::Update(const wire::ProcessesResponse& list,
                             const Needs& needs, Nanos now) {
  constexpr Nanos kShortestSample = std::chrono::milliseconds(900);
  total_ = {};
  for (const auto& guest : list.processes()) {
    const double busy =
        guest.busy_away() > 0 ? guest.busy_away() : guest.cpu_away();
    Sample& sample =
        samples_.try_emplace(guest.pid(), Sample{now, busy}).first->second;
    if (now - sample.at >= kShortestSample) {
      sample = {now, busy,
                std::max(0.0, busy - sample.busy) / InSeconds(now - sample.at)};
    }
    sample.listed = now;
    ++total_.guests;
    total_.work += sample.work;
    total_.memory += guest.memory();
    if (const auto need = needs.find(guest.pid()); need != needs.end()) {
      total_.promised += need->second - std::min(need->second, guest.memory());
    }
  }
  std::erase_if(samples_, [now](const auto& entry) {
    return entry.second.listed != now;
  });
}

}  // namespace ssi
