// The options of `ssirun --direct`, beyond those that any batch has.
#ifndef SSI_TASKS_HOME_OPTIONS_H_
#define SSI_TASKS_HOME_OPTIONS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "base/clock.h"
#include "job/whole/checkpoint_options.h"

namespace ssi::tasks {

struct Options {
  unsigned cpus = 0;   // for each task; 0: one, without pinning
  unsigned ranks = 0;  // --ntasks, and then --cpus; 0 if not given
  unsigned cpus_per_rank = 0;
  bool keeps_worker_job = false;
  std::uint64_t memory = 0;
  std::vector<std::string> near;  // empty: all nodes but home
  CheckpointOptions checkpoints;
  std::vector<std::uint64_t> limits;  // the caller's soft limits, by resource
  Nanos timeout{};
  std::vector<std::string> command;  // empty for a task file
  bool from_checkpoint = false;      // for lines that have failed
  bool start_over = false;           // for tasks that cannot resume
  bool as_is = false;
  bool streams_output = false;
  bool verbose = false;
  // Starts nothing, and only collects the tasks of an earlier ssirun.
  bool only_collects = false;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOME_OPTIONS_H_
