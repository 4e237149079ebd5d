// Events: the inputs of the three migration state machines. They originate from
// received frames, from timers, and from the endpoints (migration_driver.h)
// when those complete an action.
#ifndef SSI_MIGRATION_EVENTS_H_
#define SSI_MIGRATION_EVENTS_H_

#include <cstdint>
#include <string>
#include <variant>

#include "migration/messages.h"

namespace ssi::migration {

// A machine runs at most one timer. The comments say what each waits for.
enum class TimerKind : std::uint8_t {
  kAsk,     // home: ACCEPT
  kCommit,  // home: READY and HELD; counts only time without progress
  kStart,   // home: RUNNING
  // Home: certain death of an unreachable process; may be counted from the loss
  // of the link.
  kGrace,
  kFreeze,  // source: all threads stopped
  kSettle,  // source: no home call outstanding
};

// ---- any role ---------------------------------------------------------------

// A message arrived, possibly for another migration. Never follows a LinkLost
// for the same peer.
struct Received {
  Role from{};
  Message message;
};

// This side has closed the link to that role's node. Nothing more will be
// received, and sent data that has not arrived never will (the socket is first
// closed with linger 0). Applies only to links with home at one end; a failure
// between source and target is a StepFailed.
struct LinkLost {
  Role peer{};
  std::string reason;
};

// A timer expired. For kFreeze and kSettle, `detail` says which thread is
// blocked in which syscall.
struct TimerFired {
  TimerKind kind{};
  std::string detail;
};

// Remote nodes only: the watchdog has expired and killed the sandbox. May occur
// at any time, with or without a preceding LinkLost.
struct WatchdogEnded {
  std::string reason;
};

// The last action failed (a cantmove reason, out of memory, a truncated image,
// the rebuilt process was killed, ...).
struct StepFailed {
  std::string reason;
};

// ---- home -------------------------------------------------------------------

// The user or the balancer requests a migration, identified by `ask.move`.
struct MoveRequested {
  Ask ask;
};

// Pre-copy has finished; the source is ready for FREEZE.
struct PreCopied {};

// The user cancels the migration (with `ssictl home`), or the job is exiting.
struct AbortRequested {
  std::string reason;
};

// Home has learned that the process is dead: the stand-in was killed, or the
// remote's exit was reported normally.
struct ProcessGone {
  std::string reason;
};

// ---- source -----------------------------------------------------------------

// All threads are stopped.
struct Frozen {};
// No home call is outstanding; completed ones are answered and applied.
struct HomeCallsSettled {};
// The whole image has been written to the bulk connection.
struct ImageSent {
  Checksum checksum{};
};
// The process died at the source, while running or frozen.
struct ProcessDied {
  std::string reason;
};

// ---- target -----------------------------------------------------------------

// The node accepts the process and expects the image via `route`.
struct Admitted {
  std::string route;
};
struct Rejected {
  std::string reason;
};
struct ImageArrived {};
// The process is fully restored and verified; a single step will start it.
struct Rebuilt {
  Checksum checksum{};
};
// The process is running. Precedes its first forwarded syscall.
struct Started {};

using Event =
    std::variant<Received, LinkLost, TimerFired, WatchdogEnded, StepFailed,
                 MoveRequested, AbortRequested, ProcessGone, Frozen,
                 HomeCallsSettled, ImageSent, ProcessDied, Admitted, Rejected,
                 ImageArrived, Rebuilt, Started, PreCopied>;

[[nodiscard]] const char* NameOf(TimerKind kind);
// For logs.
[[nodiscard]] std::string Describe(const Event& event);

}  // namespace ssi::migration

#endif  // SSI_MIGRATION_EVENTS_H_
