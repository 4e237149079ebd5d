// The options of `ssirun --direct`, beyond those that any batch has.
#ifndef SSI_TASKS_HOME_OPTIONS_H_
#define SSI_TASKS_HOME_OPTIONS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "checkpoint/checkpoint_options.h"
#include "tasks/ports/port_option.h"
#include "tasks/request.h"
#include "tasks/runs/requeue_option.h"
#include "tasks/tasks.pb.h"

namespace ssi::tasks {

struct Options {
  TaskRequest request;
  bool keeps_worker_job = false;
  std::optional<RequeueOption> requeue;
  std::optional<PortOption> port;
  unsigned max_runs = 0;          // of an attempt; 0: no limit
  std::vector<std::string> near;  // empty: all nodes but home
  CheckpointOptions checkpoints;
  std::vector<std::uint64_t> limits;  // the caller's soft limits, by resource
  Nanos timeout{};
  std::vector<std::string> command;  // empty for a task file
  bool from_checkpoint = false;      // for lines that have failed
  bool start_over = false;           // for tasks that cannot resume
  bool as_is = false;
  Nanos rehearsal{};           // between the saves of --rehearse; 0: none
  std::string resume_command;  // for its report
  bool streams_output = false;
  bool verbose = false;
  // Starts nothing, and only collects the tasks of an earlier ssirun.
  bool only_collects = false;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOME_OPTIONS_H_
