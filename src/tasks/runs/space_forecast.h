// Tells from a batch's first images how much space its checkpoints will need.
#ifndef SSI_TASKS_RUNS_SPACE_FORECAST_H_
#define SSI_TASKS_RUNS_SPACE_FORECAST_H_

#include <cstdint>
#include <map>
#include <string>

#include "base/clock.h"
#include "checkpoint/checkpoint_options.h"
#include "tasks/run_directory.h"

namespace ssi::tasks {

struct SpaceFacts {
  std::string directory;
  std::uint64_t image = 0;  // the mean size
  std::uint64_t images_per_task = 0;
  std::uint64_t tasks = 0;      // at once
  std::uint64_t available = 0;  // including what the batch has taken
  bool is_in_home = false;
  std::uint64_t programs = 0;  // and libraries; one copy for all tasks

  [[nodiscard]] std::uint64_t needed() const {
    return image * images_per_task * tasks + programs;
  }
};

// Pure.
std::string DescribeSpace(const SpaceFacts& facts);

// Owner: DirectExecutor or a runner, which outlives what it lends.
class SpaceForecast {
 public:
  // `programs` is empty if they are in the run directory.
  SpaceForecast(const RunDirectory& run, const CheckpointOptions& options,
                std::string programs = "")
      : run_(run), options_(options), programs_(std::move(programs)) {}

  // Call after each checkpoint; up to `tasks` will run at once. Returns a
  // message if there is news: the need has doubled, or no longer fits.
  std::string OnImage(std::uint64_t task, std::uint64_t tasks);

 private:
  const RunDirectory& run_;
  const CheckpointOptions& options_;
  std::string programs_;
  std::map<std::uint64_t, std::uint64_t> sizes_;  // of some tasks' images
  unsigned samples_ = 0;
  Nanos sampled_at_{};
  std::uint64_t announced_ = 0;
  bool has_warned_ = false;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_RUNS_SPACE_FORECAST_H_
