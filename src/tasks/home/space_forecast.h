// Tells from a batch's first images how much space its checkpoints will need.
#ifndef SSI_TASKS_HOME_SPACE_FORECAST_H_
#define SSI_TASKS_HOME_SPACE_FORECAST_H_

#include <cstdint>
#include <map>
#include <string>

#include "base/clock.h"
#include "tasks/home/options.h"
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

// Owner: DirectExecutor, which outlives what it lends.
class SpaceForecast {
 public:
  SpaceForecast(const RunDirectory& run, const Options& options)
      : run_(run), options_(options) {}

  // Call after each checkpoint; up to `tasks` will run at once. Returns a
  // message if there is news: the need has doubled, or no longer fits.
  std::string OnImage(std::uint64_t task, std::uint64_t tasks);

 private:
  const RunDirectory& run_;
  const Options& options_;
  std::map<std::uint64_t, std::uint64_t> sizes_;  // of some tasks' images
  unsigned samples_ = 0;
  Nanos sampled_at_{};
  std::uint64_t announced_ = 0;
  bool has_warned_ = false;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOME_SPACE_FORECAST_H_
