// Usage accounting helpers: decoding of the reports from remote nodes (Usage in
// session.proto) for AwayUsage, and sampling of the CPU time at home for
// job/job_members.h. The sampler detects process exit with a pidfd.
#ifndef SSI_DEPUTY_USAGE_H_
#define SSI_DEPUTY_USAGE_H_

#include <functional>
#include <memory>
#include <optional>

#include "base/ids.h"
#include "base/loop.h"
#include "base/unique_fd.h"
#include "deputy/history.h"
#include "process/image.h"
#include "proto/session.pb.h"

namespace ssi {

inline CpuTime CpuOf(const wire::Usage& usage) {
  return {Nanos(usage.cpu_user_ns()), Nanos(usage.cpu_system_ns())};
}
// Returns the report's syscall counts, dropping invalid entries.
AwayCallCounts CallsOf(const wire::Usage& usage);

// Returns the sampling interval for a process that has used `used`. If it exits
// between samples, the error is 1% or negligibly small.
Nanos SampleInterval(const CpuTime& used);

// Tracks a process's CPU time at home, so that it is known even after its
// parent has reaped it; the kernel reports the final value only to the parent.
// Samples periodically and once more at exit, which usually precedes the
// reaping.
//
// Owner:   the job.
// Threads: event loop thread only.
class HomeUsage {
 public:
  // `ended` is called once, from the event loop, when the process is a zombie
  // or gone.
  HomeUsage(Loop& loop, HostPid pid, std::function<void()> ended);

  // Returns the CPU time so far, or the total if the process has exited.
  CpuTime Used();

 private:
  [[nodiscard]] std::optional<CpuTime> Read() const;
  void Look();
  void OnEnded();

  HostPid pid_;
  std::function<void()> ended_;
  CpuTime used_;
  UniqueFd process_;
  std::unique_ptr<ReadWatch> end_;
  Timer look_;
};

}  // namespace ssi

#endif  // SSI_DEPUTY_USAGE_H_
