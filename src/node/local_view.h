// Makes a node of `ssictl local` look like a separate machine, using
// unshare(2): different files, host name and clocks. This exposes syscalls that
// are executed on the wrong node. Called by local_cluster.cc.
#ifndef SSI_NODE_LOCAL_VIEW_H_
#define SSI_NODE_LOCAL_VIEW_H_

#include <chrono>
#include <string>
#include <vector>

#include "base/result.h"

namespace ssi {

struct LocalView {
  std::string host_name;
  std::chrono::seconds clock_ahead{};  // MONOTONIC and BOOTTIME
  // Directories that remain visible even if they lie below a hidden one.
  std::vector<std::string> keep;
};

// Moves the single-threaded caller into new user, mount and UTS namespaces, and
// its children into a new time namespace. Mounts an empty /tmp, /home and
// /var/tmp, and sets the host name and the clock offsets. The network and pid
// namespaces are unchanged. Fails with kUnsupported or kDenied if unprivileged
// namespaces are unavailable.
Status EnterLocalView(const LocalView& view);

}  // namespace ssi

#endif  // SSI_NODE_LOCAL_VIEW_H_
