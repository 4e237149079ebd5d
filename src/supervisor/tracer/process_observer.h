// The interface through which CallTracer reports forks, execs and exits.
// Implemented by job/placement.
#ifndef SSI_SUPERVISOR_TRACER_PROCESS_OBSERVER_H_
#define SSI_SUPERVISOR_TRACER_PROCESS_OBSERVER_H_

#include <cstdint>

#include "base/ids.h"

namespace ssi {

// What the tracer is to do with a thread.
enum class TraceIntent : std::uint8_t {
  kFollow,  // it runs, and its children are traced from their start
  kHold,    // it stays in a ptrace stop
  kDetach,  // the same as kFollow while the whole job is traced
};

// The functions may be called while a deputy waits for a stop, and must not
// call the tracer.
class ProcessObserver {
 public:
  virtual ~ProcessObserver() = default;

  // The parent of a vfork is blocked until its child execs.
  virtual TraceIntent OnFork(HostPid parent, HostPid child, bool is_vfork) = 0;
  virtual TraceIntent OnExec(HostPid process) = 0;
  virtual void OnHeld(HostPid process) = 0;
  // Its main thread is in its exit stop.
  virtual void OnExit(HostPid process) = 0;
};

}  // namespace ssi

#endif  // SSI_SUPERVISOR_TRACER_PROCESS_OBSERVER_H_
