// Implements CriuLauncher for a process inside a JobNamespaces, running CRIU
// in children created by ForkInto. Used by the home supervisor to
// checkpoint, migrate and restore its job, and by the self-test.
#ifndef SSI_CHECKPOINT_SPACE_NAMESPACE_CRIU_LAUNCHER_H_
#define SSI_CHECKPOINT_SPACE_NAMESPACE_CRIU_LAUNCHER_H_

#include <optional>
#include <string>

#include "base/ids.h"
#include "checkpoint/space/criu_launcher.h"

namespace ssi::checkpoint {

// Owner:      the code that takes or restores checkpoints.
// Threads:    the process must be single-threaded (ForkInto).
// Invariants: one CRIU at a time; the destructor reaps it at the latest.
class NamespaceCriuLauncher final : public CriuLauncher {
 public:
  // `criu` is the path of the executable.
  explicit NamespaceCriuLauncher(std::string criu) : criu_(std::move(criu)) {}
  ~NamespaceCriuLauncher() override;
  NamespaceCriuLauncher(const NamespaceCriuLauncher&) = delete;
  NamespaceCriuLauncher& operator=(const NamespaceCriuLauncher&) = delete;
  NamespaceCriuLauncher(NamespaceCriuLauncher&&) = delete;
  NamespaceCriuLauncher& operator=(NamespaceCriuLauncher&&) = delete;

  Result<UniqueFd> StartCriu(std::span<const int> inherited,
                             const std::vector<pid_t>& taken,
                             std::optional<HostPid> root) override;
  // Waits for CRIU to exit. A restored job is then a child of this process.
  void WaitForCriu() override;

 private:
  std::string criu_;
  std::optional<HostPid> running_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SPACE_NAMESPACE_CRIU_LAUNCHER_H_
