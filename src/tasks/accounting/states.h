// The states of tasks and batches in accounting.proto.
#ifndef SSI_TASKS_ACCOUNTING_STATES_H_
#define SSI_TASKS_ACCOUNTING_STATES_H_

#include <array>
#include <cstdint>

#include "base/named_states.h"
#include "tasks/accounting/accounting.pb.h"

namespace ssi {
namespace accounting {
enum class TaskState : std::uint8_t {
  kUnknown,
  kWaiting,
  kRunning,
  kSaved,
  kDone,
  kFailed,
  kCancelled,
  kStopped
};
enum class BatchState : std::uint8_t {
  kUnknown,
  kActive,
  kEnded,
  kStopped,
  kBlocked
};
constexpr bool HasEnded(TaskState state) {
  using enum TaskState;
  return state == kDone || state == kFailed || state == kCancelled;
}

}  // namespace accounting

template <>
struct States<accounting::Task> {
  using Enum = accounting::TaskState;
  static constexpr std::array kNames = {"",          "waiting", "running",
                                        "saved",     "done",    "failed",
                                        "cancelled", "stopped"};
};

template <>
struct States<accounting::Batch> {
  using Enum = accounting::BatchState;
  static constexpr std::array kNames = {"", "active", "ended", "stopped",
                                        "blocked"};
};

}  // namespace ssi

#endif  // SSI_TASKS_ACCOUNTING_STATES_H_
