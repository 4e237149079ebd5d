// Attributes a process to the node's owner, to ssi itself or to a job, by
// walking its ancestors in /proc. Used by Adoptions and LoadMeter.
#ifndef SSI_NODE_ADOPTING_PROCESS_ORIGIN_H_
#define SSI_NODE_ADOPTING_PROCESS_ORIGIN_H_

#include <sys/types.h>

#include <cstdint>
#include <vector>

namespace ssi {

struct ProcessOrigin {
  enum class Kind : std::uint8_t { kOwner, kSsi, kJob } kind = Kind::kOwner;
  pid_t head = 0;  // for kJob: the home supervisor, or one of `heads`
};

// `heads` are the roots of adopted trees, which have no supervisor as an
// ancestor. Kernel threads count as kSsi, because they may be working for any
// process.
ProcessOrigin ClassifyProcess(pid_t pid, const std::vector<pid_t>& heads = {});

}  // namespace ssi

#endif  // SSI_NODE_ADOPTING_PROCESS_ORIGIN_H_
