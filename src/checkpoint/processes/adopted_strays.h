#ifndef SSI_CHECKPOINT_PROCESSES_ADOPTED_STRAYS_H_
#define SSI_CHECKPOINT_PROCESSES_ADOPTED_STRAYS_H_

#include <map>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"

namespace ssi::checkpoint {

// criu saves one tree. As long as this object exists, /proc of the job's
// namespaces shows the processes that have outlived their parents as children
// of the job's first process, and that is what they are after a restart. And it
// shows how those have ended of whom the kernel hides it.
//
// Owner:      who runs criu, inside, with the right to mount.
// Threads:    one.
// Invariants: all of the job is stopped: what /proc says otherwise stays true.
// Errors:     nothing is changed then.
class AdoptedStrays {
 public:
  // `guardian`: whose children they have become, as JobTreesOf has it.
  // `ends`: HiddenEndsOf it.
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

// Whether a job that is stopped has any such process, or had some when /proc
// was changed for a criu that runs: it must be started anew then.
bool HasStrays(HostPid guardian, HostPid root);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PROCESSES_ADOPTED_STRAYS_H_
