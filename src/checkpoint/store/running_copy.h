#ifndef SSI_CHECKPOINT_STORE_RUNNING_COPY_H_
#define SSI_CHECKPOINT_STORE_RUNNING_COPY_H_

#include <cstdint>
#include <optional>
#include <string>

#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi::checkpoint {

// Who runs the job of a folder of checkpoints, for people and other nodes.
struct Runner {
  std::string node;
  std::int32_t pid = 0;
  std::int64_t started_at = 0;  // CLOCK_REALTIME, s

  bool operator==(const Runner&) const = default;
};

// The lock on a folder of checkpoints: of one job there is one running copy.
//
// Owner:      whoever runs the job, as long as it does.
// Threads:    one.
// Invariants: DIR/lock is locked (flock(2)) and names the runner. Its text is
//             emptied in the end; one that is left is of a runner that died, or
//             of one on a node whose locks are not seen here.
// Errors:     kDenied with the runner's name where it is locked, or, on a file
//             system without locks, where that process of this node is alive.
class RunningCopy {
 public:
  static Result<RunningCopy> Lock(const std::string& directory,
                                  const Runner& runner);
  ~RunningCopy();
  RunningCopy(RunningCopy&&) noexcept = default;
  RunningCopy& operator=(RunningCopy&&) = delete;
  RunningCopy(const RunningCopy&) = delete;
  RunningCopy& operator=(const RunningCopy&) = delete;

  // Who has not emptied it. On another node it may run still: that one must be
  // asked.
  [[nodiscard]] const std::optional<Runner>& before() const { return before_; }
  // False on a file system without locks.
  [[nodiscard]] bool is_locked() const { return is_locked_; }

 private:
  RunningCopy(UniqueFd file, std::optional<Runner> before, bool is_locked)
      : file_(std::move(file)),
        before_(std::move(before)),
        is_locked_(is_locked) {}

  UniqueFd file_;
  std::optional<Runner> before_;
  bool is_locked_;
};

// "n1 4711 1790000000"; nothing for what is otherwise.
std::optional<Runner> ParseRunner(std::string_view text);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_STORE_RUNNING_COPY_H_
