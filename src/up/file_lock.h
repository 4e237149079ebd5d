#ifndef SSI_UP_FILE_LOCK_H_
#define SSI_UP_FILE_LOCK_H_

#include <functional>
#include <string>

#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi::up {

struct TurnHooks {
  std::function<void()> on_wait{};  // somebody else has it
  // Its file system has no locks: it is everybody's turn.
  std::function<void(const std::string& path)> on_no_locks{};
};
// Locks the file at `path`, which is made if it is missing, as long as the
// descriptor is kept. Waits for who has it.
Result<UniqueFd> TakeTurn(const std::string& path, const TurnHooks& hooks);

}  // namespace ssi::up

#endif  // SSI_UP_FILE_LOCK_H_
