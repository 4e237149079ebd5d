// Makes a job look like a single process tree to CRIU, by bind-mounting edited
// files over entries of /proc. Applied by NamespaceCriuLauncher while CRIU
// runs; PreparedDump checks whether it is needed.
#ifndef SSI_CHECKPOINT_PROCESSES_PROC_OVERLAY_H_
#define SSI_CHECKPOINT_PROCESSES_PROC_OVERLAY_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"

namespace ssi::checkpoint {

// While this object exists, the job's /proc shows orphans as children of the
// job's first process (see criu/orphans.h). It also shows
// the exit statuses that the kernel hides (zombie_status.h).
//
// Owner:      CRIU's parent, which may mount in the job's namespaces.
// Threads:    one.
// Invariants: the whole job is stopped, so the rest of each edited file stays
//             accurate.
// Errors:     leave /proc unchanged.
class ProcOverlay {
 public:
  // `guardian` is the job's subreaper, as for JobTreesOf. `ends` is the result
  // of HiddenExitStatuses.
  static Result<ProcOverlay> Show(HostPid guardian, std::optional<HostPid> root,
                                  const std::map<HostPid, int>& ends);
  ~ProcOverlay();
  ProcOverlay(ProcOverlay&& other) noexcept = default;
  ProcOverlay& operator=(ProcOverlay&&) = delete;
  ProcOverlay(const ProcOverlay&) = delete;
  ProcOverlay& operator=(const ProcOverlay&) = delete;

 private:
  ProcOverlay() = default;
  Status Cover(const std::string& path, const std::string& text);
  Status Adopt(HostPid orphan, HostPid root);

  std::vector<std::string> covered_;
};

// Whether the stopped job has orphans or hidden exit statuses, or had orphans
// when the running CRIU was started. If so, CRIU must be restarted.
bool NeedsProcOverlay(HostPid guardian, HostPid root);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PROCESSES_PROC_OVERLAY_H_
