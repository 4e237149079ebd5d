// Refers to a process in a way that survives the reuse of its pid: by a pidfd,
// or, on a kernel without pidfd_open(2) such as RHEL 8's, by its directory in
// /proc. That cannot be polled, so a wait then looks at intervals.
#ifndef SSI_PROCESS_PROCFS_PROCESS_HANDLE_H_
#define SSI_PROCESS_PROCFS_PROCESS_HANDLE_H_

#include <sys/types.h>

#include <functional>
#include <optional>

#include "base/clock.h"
#include "base/loop.h"
#include "base/unique_fd.h"

namespace ssi {

class ProcessHandle {
 public:
  ProcessHandle() = default;
  static Result<ProcessHandle> Open(pid_t pid);

  [[nodiscard]] bool valid() const { return fd_.valid(); }
  // Readable once the process has exited; -1 if there is no such fd.
  [[nodiscard]] int pollable_fd() const { return is_pidfd_ ? fd_.get() : -1; }

  // A zombie counts, and so does an invalid handle.
  [[nodiscard]] bool HasExited() const { return AwaitExit(Nanos(0)); }
  [[nodiscard]] bool AwaitExit(Nanos limit = std::chrono::days(1)) const;
  // Succeeds if the process is gone.
  Status Kill() const;
  // Waits for a child, unless it has been reaped already.
  void Reap() const;

 private:
  [[nodiscard]] bool HasExitedInProc() const;

  UniqueFd fd_;
  pid_t pid_ = 0;
  bool is_pidfd_ = true;
};

// Calls `on_exit`, which may destroy the watch, when a process has exited.
//
// Owner:   the owner of the handle, which must outlive the watch.
// Threads: event loop thread only.
class ExitWatch {
 public:
  ExitWatch(Loop& loop, const ProcessHandle& process,
            std::function<void()> on_exit);

 private:
  void LookAfter(Nanos pause);

  const ProcessHandle& process_;
  std::function<void()> on_exit_;
  std::optional<ReadWatch> watch_;
  Timer timer_;
};

}  // namespace ssi

#endif  // SSI_PROCESS_PROCFS_PROCESS_HANDLE_H_
