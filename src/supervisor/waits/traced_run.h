// Runs a process natively at home under ptrace(2) up to a given point: the end
// of the one syscall for which it returned home, or a breakpoint at the entry
// of a newly executed program. Used by the deputy. Also declares the ptrace
// helpers shared by the rest of the home supervisor.
#ifndef SSI_SUPERVISOR_WAITS_TRACED_RUN_H_
#define SSI_SUPERVISOR_WAITS_TRACED_RUN_H_

#include <sys/ptrace.h>

#include <cstdint>
#include <functional>
#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "process/tracing/tracee.h"

namespace ssi {

// Base options for every tracee at home. The decoding of stops relies on them.
constexpr unsigned long kHomeOptions =
    PTRACE_O_EXITKILL | PTRACE_O_TRACESYSGOOD | PTRACE_O_TRACEEXEC;

// Signals are delivered as if the process were not traced. `done` is called
// once, with the thread stopped and no signal to deliver, and may destroy this
// object. It is not called if the process exits first.
//
// Owner:   the deputy.
// Threads: tracer thread only.
class TracedRun {
 public:
  enum class Until : std::uint8_t {
    kCallOver,  // the end of the next syscall; for an execve, kEntry
    kEntry,     // AT_ENTRY of the program that the process has just executed
  };
  enum class Result : std::uint8_t {
    kReached,
    // A program that gains privilege when it is not traced: it was executed
    // again and is detached.
    kLetGo,
  };
  // `tracee` is the thread of process `pid` to follow.
  TracedRun(Tracee tracee, HostPid pid, Until until,
            std::function<void(Result)> done)
      : tracee_(tracee), pid_(pid), until_(until), done_(std::move(done)) {}

  // The thread must be stopped.
  void Begin();
  void OnStop(const Stop& stop);
  // Interrupts the thread and ends the run wherever it stops.
  void GiveUp();
  // Call when the thread has stopped after its syscall.
  void OnCallOver();
  // After an execve, the one remaining thread has the pid as its tid.
  [[nodiscard]] HostPid thread() const { return tracee_.pid(); }

 private:
  void OnExec();
  void GoToEntry();
  bool AtEntry();
  void Resume(int signal = 0);

  Tracee tracee_;
  HostPid pid_;
  Until until_;
  std::function<void(Result)> done_;
  bool in_call_ = false;
  bool given_up_ = false;
  std::uint64_t entry_ = 0;  // breakpoint address; 0: none
  std::uint64_t saved_word_ = 0;
};

// Resumes a tracee until the next syscall entry or exit. Logs errors other than
// kGone.
void ResumeToSyscall(const Tracee& tracee, int signal = 0);

// Resumes a tracee from `stop` as if it were not traced.
void ResumeTransparently(const Tracee& tracee, const Stop& stop);

// Call at PTRACE_EVENT_EXEC. If the program would gain privilege when untraced,
// executes it again and detaches. Returns false, with the thread still traced,
// for other programs and on failure.
bool LetGainPrivilege(const Tracee& tracee);

}  // namespace ssi

#endif  // SSI_SUPERVISOR_WAITS_TRACED_RUN_H_
