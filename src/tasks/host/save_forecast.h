// Predicts from earlier checkpoints how long a task's next one will take. That
// decides when a node leaves its allocation, and which tasks it saves first.
// Pure.
#ifndef SSI_TASKS_HOST_SAVE_FORECAST_H_
#define SSI_TASKS_HOST_SAVE_FORECAST_H_

#include <cstdint>
#include <optional>

#include "base/clock.h"
#include "checkpoint/save_cost.h"

namespace ssi::tasks {

// The speed of saving on this node, from the latest large checkpoint of any
// task. Fixed costs are left to the margin of the allocation.
class SaveRates {
 public:
  void Learn(const checkpoint::SaveCost& cost);
  [[nodiscard]] Nanos TimeFor(std::uint64_t bytes,
                              std::uint64_t new_bytes) const;

 private:
  double seconds_per_read_byte_ = 0;
  double seconds_per_new_byte_ = 1 / 100e6;  // gigabit Ethernet
};

// How fast one start of a task changes its memory and private files. Times
// count from that start.
class ChangeForecast {
 public:
  void OnSaved(Nanos frozen_at, const checkpoint::PageCost& cost);
  // How many of its present `bytes` a checkpoint would have to write.
  [[nodiscard]] std::uint64_t NewBytes(Nanos now, std::uint64_t bytes) const;

 private:
  std::optional<checkpoint::PageCost> last_;
  Nanos saved_at_{};
  Nanos span_{};  // in which the last checkpoint's new bytes arose
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOST_SAVE_FORECAST_H_
