// Per-thread state of a guest: bundles the thread's run state with its syscall
// dispatcher, forwarder, sleeper and signal delivery. Guest creates one for
// each thread.
#ifndef SSI_REMOTE_GUEST_GUEST_TASK_H_
#define SSI_REMOTE_GUEST_GUEST_TASK_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <set>

#include "base/ids.h"
#include "process/signals/signal_state.h"
#include "process/tracing/registers.h"
#include "remote/calls/away_calls.h"
#include "remote/calls/away_signals.h"
#include "remote/calls/forwarder.h"
#include "remote/calls/sleeper.h"
#include "remote/guest/guest_thread.h"
#include "remote/guest/traced_guest.h"

namespace ssi {

// A lifecycle call in progress. A clone or thread exit is executed first at
// home and then here; an exec only at home.
struct LifecycleCall {
  enum class Kind : std::uint8_t {
    kNewThread,
    kNewProcess,
    kEndThread,
    kUndo,
    kExecute
  };
  Kind kind{};
  std::uint64_t request = 0;  // id of the request to home
  std::int64_t result = 0;    // kUndo: result of the failed local syscall
  std::uint64_t number = 0;   // syscall number
};

// Owner:   Guest.
// Threads: tracer thread only.
struct GuestTask {
  struct Parts {
    HostPid process{};
    HomePid tid{};
    const GuestThread& thread;
    SignalState& signals;
    std::uint64_t mask = 0;
    Forwarder::Parts forwarder;
    AwaySignals::Hooks signal_hooks;
    AwayCalls::Hooks call_hooks;
    ProcessImage& followed;
    GuestRealtime realtime;
    std::optional<ClockOffsets> plain;
    RemoteFiles& files;
    const SharedMappings& shared_areas;
  };
  explicit GuestTask(Parts parts);

  [[nodiscard]] HostPid here() const { return thread.tracee().pid(); }
  // Returns whether the thread is stopped, with no forwarded syscall or
  // lifecycle call outstanding.
  [[nodiscard]] bool Settled() const {
    return thread.Stopped() && !forwarder.Outstanding() && !life;
  }

  HomePid tid;
  GuestThread thread;
  TracedGuest signalled;
  ThreadSignals signals;
  Forwarder forwarder;
  Sleeper sleeper;
  AwaySignals away_signals;
  AwayCalls calls;
  bool in_seccomp_stop = false;
  std::optional<LifecycleCall> life;
  std::shared_ptr<HostPid> vfork;  // set while waiting for a vfork child
  // Addresses of the thread's remote accesses since its last syscall.
  std::set<std::uint64_t> touched;
  // The number of remote accesses since the thread had used `cpu` on this node.
  struct {
    std::int64_t count = 0;
    Nanos cpu{};
  } recent_accesses;
};

}  // namespace ssi

#endif  // SSI_REMOTE_GUEST_GUEST_TASK_H_
