#ifndef SSI_TEST_INTEGRATION_CHECKPOINT_KEPT_PROCESS_H_
#define SSI_TEST_INTEGRATION_CHECKPOINT_KEPT_PROCESS_H_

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

// Does it in a space of its own, as the home supervisor; what it says.
std::string InSpace(const std::function<std::string()>& does);

// The keepers there.
std::vector<pid_t> Snapshots();

// A process full of kBefore. Once it is told to, it fills its memory anew,
// looks for children that it does not have, and ends.
class KeptProcess {
 public:
  static constexpr auto kBefore = std::byte{1};

  explicit KeptProcess(std::size_t size);
  [[nodiscard]] HostPid pid() const { return HostPid{pid_}; }
  // Of its memory.
  [[nodiscard]] std::uint64_t address() const {
    return reinterpret_cast<std::uintptr_t>(memory_.data());
  }
  // True where it was right.
  [[nodiscard]] bool GoToEnd() const;
  // Nobody has its files any more; else this does not return.
  [[nodiscard]] bool FilesAreClosed() const;

 private:
  std::span<std::byte> memory_;
  pid_t pid_ = -1;
  UniqueFd go_;
  UniqueFd open_;
};

}  // namespace ssi::test

#endif  // SSI_TEST_INTEGRATION_CHECKPOINT_KEPT_PROCESS_H_
