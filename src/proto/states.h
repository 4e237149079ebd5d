// The states of nodes, processes and pools in control.proto.
#ifndef SSI_PROTO_STATES_H_
#define SSI_PROTO_STATES_H_

#include <array>
#include <cstdint>

#include "base/named_states.h"
#include "proto/control.pb.h"

namespace ssi {

enum class NodeState : std::uint8_t {
  kUnknown,
  kNeverUp,
  kComingUp,
  kUp,
  kLeaving,
  kDown
};
template <>
struct States<wire::NodeStatus> {
  using Enum = NodeState;
  static constexpr std::array kNames = {"",   "never-up", "coming-up",
                                        "up", "leaving",  "down"};
};

enum class ProcessState : std::uint8_t {
  kUnknown,
  kHome,
  kAway,
  kMoving,
  kWaiting,
  kDirect,
  kSaving,
  kSaved,
  kSuspended,
  kUnreachable
};
template <>
struct States<wire::ProcessStatus> {
  using Enum = ProcessState;
  static constexpr std::array kNames = {
      "",       "home",   "away",  "moving",    "waiting",
      "direct", "saving", "saved", "suspended", "unreachable"};
};

enum class PoolState : std::uint8_t { kUnknown, kActive, kPaused, kRemoving };
template <>
struct States<wire::WorkerPool> {
  using Enum = PoolState;
  static constexpr std::array kNames = {"", "active", "paused", "removing"};
};

enum class WorkerState : std::uint8_t {
  kUnknown,
  kSubmitting,
  kQueued,
  kStarting,
  kRunning,
  kSuspended,
  kEnding
};
template <>
struct States<wire::WorkerJob> {
  using Enum = WorkerState;
  static constexpr std::array kNames = {
      "", "submitting", "queued", "starting", "running", "suspended", "ending"};
};

}  // namespace ssi

#endif  // SSI_PROTO_STATES_H_
