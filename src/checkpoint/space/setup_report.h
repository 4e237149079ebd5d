// Lets a forked child report the outcome of its setup steps to its parent
// through a pipe. Used by fork_into.cc and job_namespaces.cc.
#ifndef SSI_CHECKPOINT_SPACE_SETUP_REPORT_H_
#define SSI_CHECKPOINT_SPACE_SETUP_REPORT_H_

#include <fcntl.h>
#include <sys/types.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>

#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi::checkpoint {

// The outcome of one step; `Step` is an enum.
template <typename Step>
struct Report {
  Step step{};
  int err = 0;
  pid_t pid = -1;  // of a newly created process
};

// Returns false if the reader is gone.
template <typename Step>
bool Tell(const UniqueFd& pipe, const Report<Step>& report) {
  return ::write(pipe.get(), &report, sizeof report) == sizeof report;
}

template <typename Step>
[[noreturn]] void GiveUp(const UniqueFd& pipe, Step step, int err) {
  (void)Tell(pipe, Report<Step>{step, err});
  ::_exit(1);
}

// Waits for a child and returns its wait status.
inline int Reap(pid_t pid) {
  int status = 0;
  while (::waitpid(pid, &status, 0) < 0 && errno == EINTR) {
  }
  return status;
}

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SPACE_SETUP_REPORT_H_
