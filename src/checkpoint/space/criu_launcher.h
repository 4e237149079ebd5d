// Interface for running CRIU in a job's namespaces. Implemented by
// NamespaceCriuLauncher; used by PreparedDump and PreparedRestore.
#ifndef SSI_CHECKPOINT_SPACE_CRIU_LAUNCHER_H_
#define SSI_CHECKPOINT_SPACE_CRIU_LAUNCHER_H_

#include <sys/types.h>

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi::checkpoint {

// The calling process must be in the job's namespaces too.
class CriuLauncher {
 public:
  virtual ~CriuLauncher() = default;
  // Starts `criu swrk` in its own session, passing the fds `inherited` under
  // the same numbers. CRIU uses no pid in `taken`. Returns the SOCK_SEQPACKET
  // socket connected to it. `root` is the job's first process, for a dump.
  virtual Result<UniqueFd> StartCriu(std::span<const int> inherited,
                                     const std::vector<pid_t>& taken,
                                     std::optional<HostPid> root) = 0;
  // Waits for CRIU to exit. A restored job is then a child of the subreaper.
  virtual void WaitForCriu() = 0;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SPACE_CRIU_LAUNCHER_H_
