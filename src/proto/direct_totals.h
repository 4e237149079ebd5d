// Sums up the batches of direct tasks, for `ssictl status`, ssimon and the
// metrics.
#ifndef SSI_PROTO_DIRECT_TOTALS_H_
#define SSI_PROTO_DIRECT_TOTALS_H_

#include <algorithm>
#include <cstdint>
#include <string>

#include <fmt/format.h>

#include "proto/control.pb.h"

namespace ssi::proto {

struct DirectTotals {
  std::uint64_t batches = 0;
  std::uint64_t running = 0;
  std::uint64_t ready = 0;  // wait for room, and are not saved
  std::uint64_t saved = 0;
  std::string waits_for;  // of the first batch that waits

  [[nodiscard]] std::string Text() const {
    return fmt::format("{} running, {} ready, {} saved{}{}", running, ready,
                       saved,
                       waits_for.empty() ? "" : "; waiting: ", waits_for);
  }
};

inline DirectTotals SumDirectBatches(
    const google::protobuf::RepeatedPtrField<wire::BatchStatus>& batches) {
  DirectTotals sum;
  for (const auto& batch : batches) {
    if (!batch.has_direct()) {
      continue;
    }
    const wire::DirectBatch& direct = batch.direct();
    ++sum.batches;
    sum.running += batch.running();
    sum.ready += direct.ready() - std::min(direct.ready(), direct.saved());
    sum.saved += direct.saved();
    if (sum.waits_for.empty()) {
      sum.waits_for = direct.waits_for();
    }
  }
  return sum;
}

}  // namespace ssi::proto

#endif  // SSI_PROTO_DIRECT_TOTALS_H_
