// Fixtures for the fork snapshot and dump tests in integration/checkpoint: a
// process with known memory contents, and a runner for code in a job's
// namespaces.
#ifndef SSI_TEST_INTEGRATION_CHECKPOINT_SNAPSHOT_SUBJECT_H_
#define SSI_TEST_INTEGRATION_CHECKPOINT_SNAPSHOT_SUBJECT_H_

#include <sys/types.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/unique_fd.h"

namespace ssi::test {

// Runs `does` in new namespaces, like a home supervisor. Returns its result.
std::string InSpace(const std::function<std::string()>& does);

// Returns the fork snapshot processes in those namespaces.
std::vector<pid_t> Snapshots();

// A process whose memory is filled with kBefore. On request it overwrites the
// memory, checks that it has no children, and exits.
class SnapshotSubject {
 public:
  static constexpr auto kBefore = std::byte{1};

  explicit SnapshotSubject(std::size_t size);
  [[nodiscard]] HostPid pid() const { return HostPid{pid_}; }
  // The start of that memory.
  [[nodiscard]] std::uint64_t address() const {
    return reinterpret_cast<std::uintptr_t>(memory_.data());
  }
  // Lets the process finish. Returns whether its checks passed.
  [[nodiscard]] bool GoToEnd() const;
  // Blocks until no process holds its files open.
  [[nodiscard]] bool FilesAreClosed() const;

 private:
  std::span<std::byte> memory_;
  pid_t pid_ = -1;
  UniqueFd go_;
  UniqueFd open_;
};

}  // namespace ssi::test

#endif  // SSI_TEST_INTEGRATION_CHECKPOINT_SNAPSHOT_SUBJECT_H_
