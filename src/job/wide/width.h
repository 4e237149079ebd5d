// Counts the tasks that the cluster can run at once, for `ssirun --wide`. Pure.
#ifndef SSI_JOB_WIDE_WIDTH_H_
#define SSI_JOB_WIDE_WIDTH_H_

#include <string>
#include <vector>

#include "proto/control.pb.h"

namespace ssi::wide {

// make writes a byte for each task into a pipe, and would block on a full one.
inline constexpr unsigned kMaxWidth = 16384;

struct Width {
  unsigned tasks = 1;
  std::vector<std::string> warnings;
};

// Each task needs `cpus` on one node. Home is the first of `cluster`'s nodes.
// Unless `near` is empty, only it and the nodes named there count.
Width WidthOf(const wire::NodesResponse& cluster, unsigned cpus,
              const std::vector<std::string>& near);

}  // namespace ssi::wide

#endif  // SSI_JOB_WIDE_WIDTH_H_
