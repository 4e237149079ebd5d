// Fault injection points for tests, placed along the migration code of the
// deputy and the guest supervisor.
//
// SSI_FAULT=POINT[#PASS]=ACTION in the environment of a process tree arms one
// point, on every pass or only on pass number PASS. Without it a point costs
// one branch. fault.cc lists the points and actions; the tests iterate over
// that list.
#ifndef SSI_BASE_FAULT_H_
#define SSI_BASE_FAULT_H_

#include <span>
#include <string_view>

#include "base/result.h"

namespace ssi::fault {

// The fault that the caller must simulate.
enum class Action {
  kNone,
  kFail,  // this step fails
  kCut,   // the connection breaks
};

// Evaluates a fault point. The action "kill" sends SIGKILL to this process and
// its parent and does not return; "stop" raises SIGSTOP.
Action Hit(std::string_view point);

// Like Hit(), but returns an error if the action is "fail".
Status Try(std::string_view point);

// Returns the names of the points of a migration. The others are
// "rollback_step", between the steps of a rollback, and "append_step", before
// and after a recorded append.
std::span<const std::string_view> Points();

}  // namespace ssi::fault

#endif  // SSI_BASE_FAULT_H_
