#ifndef SSI_CHECKPOINT_SPACE_JOB_PLACE_H_
#define SSI_CHECKPOINT_SPACE_JOB_PLACE_H_

#include <sys/types.h>

#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi::checkpoint {

// What a checkpoint and a restart need of the namespaces that a job lives in,
// and this process too.
class JobPlace {
 public:
  virtual ~JobPlace() = default;
  // Starts `criu swrk` in them, in a session of its own, with the descriptors
  // `inherited` under their own numbers. It takes no process number that is in
  // `taken`. The other end of its SOCK_SEQPACKET pair.
  virtual Result<UniqueFd> StartCriu(std::span<const int> inherited,
                                     const std::vector<pid_t>& taken) = 0;
  // Returns when it has ended: then a job that it restored is a child of the
  // process that takes care of the orphans there.
  virtual void WaitForCriu() = 0;
  // What the job finds under `path` from now on is the file `contents`.
  virtual Status Show(const std::string& contents, const std::string& path) = 0;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SPACE_JOB_PLACE_H_
