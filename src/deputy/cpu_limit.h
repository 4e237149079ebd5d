// Emulates RLIMIT_CPU for a process that has run remotely, since the home
// kernel counts only local CPU time. Polls the limit with prlimit(2) and
// compares it with the total over all nodes. Used by AwayUsage.
#ifndef SSI_DEPUTY_CPU_LIMIT_H_
#define SSI_DEPUTY_CPU_LIMIT_H_

#include <sys/resource.h>

#include <functional>

#include "base/clock.h"
#include "base/ids.h"
#include "base/loop.h"

namespace ssi {

// Like the kernel, sends SIGXCPU at the soft limit and raises that limit by a
// second, and sends SIGKILL at the hard limit.
//
// Remote CPU time comes from reports. Between reports the process is assumed to
// run continuously; when this estimate reaches the limit, a new report is
// requested.
//
// Owner:   AwayUsage, from the first departure until the process exits.
// Threads: event loop thread only.
class CpuLimit {
 public:
  struct Hooks {
    std::function<Nanos()> used_away;  // as last reported
    // Requests a report, which leads to OnReport(). Returns false if the
    // process is at home.
    std::function<bool()> ask;
  };
  CpuLimit(Loop& loop, const Clock& clock, HostPid pid, Hooks hooks);

  void OnReport();

 private:
  void Check();
  // Returns the known CPU time, summed over all nodes.
  [[nodiscard]] Nanos Known() const;
  void ScheduleCheck(Nanos wait);
  void Reach(const rlimit& limit, Nanos used);

  const Clock& clock_;
  HostPid pid_;
  Hooks hooks_;
  Timer timer_;
  Nanos reported_at_;
  bool asked_ = false;
};

}  // namespace ssi

#endif  // SSI_DEPUTY_CPU_LIMIT_H_
