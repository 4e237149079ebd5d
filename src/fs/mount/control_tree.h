// The .ssi directory of `ssictl mount`: a procfs-like view of the cluster's
// nodes and processes, backed by requests to ssid. Called by the FUSE handlers
// in mount.cc.
#ifndef SSI_FS_MOUNT_CONTROL_TREE_H_
#define SSI_FS_MOUNT_CONTROL_TREE_H_

#include <functional>
#include <string>
#include <vector>

#include "base/result.h"
#include "proto/control.pb.h"

namespace ssi::mfs {

// The tree is:
//
//   locks                                    filled in by MountCalls
//   nodes/NODE/{state,load,speed,cpus,memory,free,guests}
//   processes/PID/{command,where,why,goto}   for this node's jobs
//
// Writing a node's name to `goto` migrates the process there; "home" brings it
// back. A file's contents are generated when it is opened.
//
// Owner:   `Mounted`.
// Threads: any.
// Errors:  carry an errno.
class ControlTree {
 public:
  using Ask = std::function<Result<wire::Response>(const wire::Request&)>;
  using Explain = std::function<std::string(const wire::WhyResponse&)>;
  ControlTree(Ask ask, Explain explain)
      : ask_(std::move(ask)), explain_(std::move(explain)) {}

  enum class Kind { kDirectory, kText, kCommand };
  // `path` has no leading or trailing slash; "" is the root.
  [[nodiscard]] Result<Kind> Look(const std::string& path) const;
  // For a path that has been looked up. Sends no request.
  [[nodiscard]] static Kind KindOf(const std::string& path);
  [[nodiscard]] Result<std::vector<std::string>> List(
      const std::string& path) const;
  [[nodiscard]] Result<std::string> Read(const std::string& path) const;
  [[nodiscard]] Status Write(const std::string& path,
                             const std::string& text) const;

 private:
  [[nodiscard]] Result<wire::NodesResponse> Nodes() const;
  [[nodiscard]] Result<wire::ProcessesResponse> Processes() const;

  Ask ask_;
  Explain explain_;
};

}  // namespace ssi::mfs

#endif  // SSI_FS_MOUNT_CONTROL_TREE_H_
