// Reads and rewrites the timeout argument of blocking system calls. When a
// freeze or an ignored signal interrupts such a call, the forwarder, the call
// server or the stand-in code restarts it with the remaining time.
#ifndef SSI_SUPERVISOR_TIMED_CALLS_H_
#define SSI_SUPERVISOR_TIMED_CALLS_H_

#include <cstdint>
#include <optional>
#include <span>

#include "base/clock.h"
#include "supervisor/args.h"

namespace ssi::supervisor {

enum class TimeUnit : std::uint8_t {
  kMillis,    // an int; negative: no limit (poll)
  kTimeval,   // a pointer; NULL: no limit
  kTimespec,  // the same
};

struct TimedCall {
  int nr;
  std::uint8_t arg;
  TimeUnit unit;
};

// Returns the location of a call's timeout, or nullptr if it has none.
//
// For calls that run on the remote node (nanosleep, clock_nanosleep, futex) it
// is in guest memory. clock_nanosleep with TIMER_ABSTIME and futex operations
// other than FUTEX_WAIT take an absolute time, which needs no correction.
const TimedCall* TimedCallOf(int nr);

// Returns the timeout of a marshalled or laid out call, or nullopt if it is
// infinite, unreadable or invalid.
std::optional<Nanos> TimeLeft(const CallRequest& request);
std::optional<Nanos> TimeLeft(const LaidOutCall& call,
                              std::span<const std::byte> window);
// Reads the timeout from the caller's arguments and memory.
std::optional<Nanos> TimeLeft(int nr, const CallArgs& args,
                              GuestMemory& memory);

// Replaces the timeout, rounded up to its unit and at least 0. Returns false if
// the call has none.
bool SetTimeLeft(CallRequest& request, Nanos left);
bool SetTimeLeft(LaidOutCall& call, std::span<std::byte> window, Nanos left);

}  // namespace ssi::supervisor

#endif  // SSI_SUPERVISOR_TIMED_CALLS_H_
