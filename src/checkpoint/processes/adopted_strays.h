// Makes a job look like a single process tree to CRIU, by bind-mounting edited
// files over entries of /proc. Applied by NamespaceCriuLauncher while CRIU runs;
// PreparedDump checks whether it is needed.
#ifndef SSI_CHECKPOINT_PROCESSES_ADOPTED_STRAYS_H_
#define SSI_CHECKPOINT_PROCESSES_ADOPTED_STRAYS_H_

#include <map>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"

namespace ssi::checkpoint {

// While this object exists, the job's /proc shows orphans as children of the
// job's first process, which they really become after a restart. It also shows
// the exit statuses that the kernel hides (hidden_ends.h).
//
// Owner:      CRIU's parent, which may mount in the job's namespaces.
// Threads:    one.
// Invariants: the whole job is stopped, so the rest of each edited file stays
//             accurate.
// Errors:     leave /proc unchanged.
class AdoptedStrays {
 public:
  // `guardian` is the job's subreaper, as for JobTreesOf. `ends` is the result
  // of HiddenEndsOf.
  static Result<AdoptedStrays> Show(HostPid guardian,
                                    const std::map<HostPid, int>& ends);
  ~AdoptedStrays();
  AdoptedStrays(AdoptedStrays&& other) noexcept = default;
  AdoptedStrays& operator=(AdoptedStrays&&) = delete;
  AdoptedStrays(const AdoptedStrays&) = delete;
  AdoptedStrays& operator=(const AdoptedStrays&) = delete;

 private:
  AdoptedStrays() = default;
  Status Cover(const std::string& path, const std::string& text);
  Status Adopt(HostPid stray, HostPid root);

  std::vector<std::string> covered_;
};

// Whether the stopped job has orphans or hidden exit statuses, or had orphans
// when the running CRIU was started. If so, CRIU must be restarted.
bool HasStrays(HostPid guardian, HostPid root);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PROCESSES_ADOPTED_STRAYS_H_
