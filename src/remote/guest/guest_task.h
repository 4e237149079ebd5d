#ifndef SSI_REMOTE_GUEST_GUEST_TASK_H_
#define SSI_REMOTE_GUEST_GUEST_TASK_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <set>

#include "base/ids.h"
#include "process/tracing/registers.h"
#include "process/signals/signal_state.h"
#include "remote/calls/away_calls.h"
#include "remote/calls/away_signals.h"
#include "remote/calls/forwarder.h"
#include "remote/calls/sleeper.h"
#include "remote/guest/guest_thread.h"
#include "remote/guest/traced_guest.h"

namespace ssi {

// A call that makes or ends a thread: first home does its half, then it is made
// here. Or one that executes a program: home makes it.
struct LifeCall {
  enum class Kind : std::uint8_t {
    kNewThread,
    kNewProcess,
    kEndThread,
    kUndo,
    kExecute
  };
  Kind kind{};
  std::uint64_t request = 0;  // what home answers
  std::int64_t result = 0;    // kUndo: of the call, which has failed here
  std::uint64_t number = 0;   // of the call
};

// One thread of a guest, and everything that answers for it.
//
// Owner:   the guest.
// Threads: the tracer's.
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
    AwayFiles& files;
    const SharedAreas& shared_areas;
  };
  explicit GuestTask(Parts parts);

  [[nodiscard]] HostPid here() const { return thread.tracee().pid(); }
  // None of its calls is at home, and none is to be made by both.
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
  std::optional<LifeCall> life;
  std::shared_ptr<HostPid> vfork;  // while a child has its memory
  // The addresses of shared memory at home that it has touched since its last
  // system call.
  std::set<std::uint64_t> touched;
};

}  // namespace ssi

#endif  // SSI_REMOTE_GUEST_GUEST_TASK_H_
