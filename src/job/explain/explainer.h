// The syscall tracer of `ssirun --explain`. A seccomp filter with
// SECCOMP_RET_TRACE stops CMD and its descendants at each syscall that a remote
// node would not handle locally; the call is counted and then runs natively.
// HomeSupervisor passes in the ptrace stops.
#ifndef SSI_JOB_EXPLAIN_EXPLAINER_H_
#define SSI_JOB_EXPLAIN_EXPLAINER_H_

#include <sys/types.h>

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/ids.h"
#include "job/explain/file_call_prediction.h"
#include "process/tracing/tracee.h"
#include "proto/control.pb.h"
#include "supervisor/call_tally.h"

namespace ssi {

// Uses ptrace rather than seccomp user notification. Any signal interrupts a
// thread whose notification has not been received yet. Without SA_RESTART its
// syscall then fails with EINTR, even one that never does natively (dash:
// "Cannot fork"), and only a tracer could repair that. A traced thread stops
// before its syscall, and signals are delivered afterwards.
//
// Owner:   HomeSupervisor. The tree dies with its tracer (PTRACE_O_EXITKILL).
// Threads: tracer thread only.
class Explainer {
 public:
  // Called when a process is stopped by `signal`, or continues (0).
  using OnState = std::function<void(pid_t pid, int signal)>;
  Explainer(const balancer::Costs& assumed, FileCallPrediction files,
            OnState on_state)
      : assumed_(assumed),
        files_(std::move(files)),
        on_state_(std::move(on_state)) {}

  // Starts counting. CMD must be in its exec stop.
  void Begin(HostPid main);
  // Handles any waitpid(2) event of a thread.
  void OnStop(HostPid thread, const Stop& stop);

  void Describe(wire::Explanation& explanation) const;

 private:
  void OnCall(const Tracee& tracee);
  void OnResult(const Tracee& tracee);
  void OnSignal(const Tracee& tracee, int signal);
  void ResumeThread(const Tracee& tracee, int signal = 0);

  balancer::Costs assumed_;
  FileCallPrediction files_;
  OnState on_state_;
  supervisor::CallTally tally_;
  // Tally rows of the reads and writes in progress, by tid.
  std::map<pid_t, supervisor::TallyRow*> transfers_;
  // Threads whose next syscall is a restart caused by tracing.
  std::set<pid_t> again_;
  std::set<pid_t> stopped_;  // by job control
};

}  // namespace ssi

#endif  // SSI_JOB_EXPLAIN_EXPLAINER_H_
