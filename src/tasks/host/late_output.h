// Passes on what background processes print after their task has ended, for as
// long as the batch listens.
#ifndef SSI_TASKS_HOST_LATE_OUTPUT_H_
#define SSI_TASKS_HOST_LATE_OUTPUT_H_

#include <cstdint>
#include <list>
#include <memory>

#include "tasks/host/home_link.h"

namespace ssi::tasks {

// Owner: TaskHost.
class LateOutput {
 public:
  LateOutput(Loop& loop, HomeLink& home) : loop_(loop), home_(home) {}

  void Add(std::uint32_t stream, UniqueFd pipe);
  // Call before exiting, so that the processes do not get SIGPIPE.
  void Detach();

 private:
  struct Source {
    std::uint32_t stream = 0;
    UniqueFd pipe;
    std::unique_ptr<ReadWatch> watch;
  };

  void Watch(std::list<Source>::iterator source);

  Loop& loop_;
  HomeLink& home_;
  std::list<Source> sources_;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOST_LATE_OUTPUT_H_
