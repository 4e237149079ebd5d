// A process that kills the processes of the running lines if the batch is
// killed. PR_SET_PDEATHSIG reaches only the first process of a line.
#ifndef SSI_TASKS_BATCH_LINE_GUARD_H_
#define SSI_TASKS_BATCH_LINE_GUARD_H_

#include <sys/types.h>

#include <cstdint>

#include "base/unique_fd.h"

namespace ssi::batch {

// Owner:  LocalExecutor.
// Errors: if the process cannot be started, the lines run unguarded.
class LineGuard {
 public:
  LineGuard();
  ~LineGuard();
  LineGuard(const LineGuard&) = delete;
  LineGuard& operator=(const LineGuard&) = delete;

  // `token` is that of the line's marker. `leader` is 0 before it starts.
  void Watch(std::uint64_t token, pid_t leader) const;
  void Forget(std::uint64_t token) const { Watch(token, -1); }

 private:
  UniqueFd pipe_;
  pid_t pid_ = -1;
};

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_LINE_GUARD_H_
