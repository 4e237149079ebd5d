#ifndef SSI_MFS_CONTROL_TREE_H_
#define SSI_MFS_CONTROL_TREE_H_

#include <functional>
#include <string>
#include <vector>

#include "base/result.h"
#include "proto/control.pb.h"

namespace ssi::mfs {

// The cluster as small files:
//
//   nodes/NODE/{state,load,speed,cpus,memory,free,guests}
//   processes/PID/{command,where,why,goto}   of this node's jobs
//
// Who writes a node's name into `goto` moves the process there; "home" brings
// it back. Each file is made when it is opened.
//
// Owner:   the mount.
// Threads: any.
// Errors:  with an errno.
class ControlTree {
 public:
  using Ask = std::function<Result<wire::Response>(const wire::Request&)>;
  explicit ControlTree(Ask ask) : ask_(std::move(ask)) {}

  enum class Kind { kDirectory, kText, kCommand };
  // `path` without a / at either end; "": the root.
  [[nodiscard]] Result<Kind> Look(const std::string& path) const;
  [[nodiscard]] Result<std::vector<std::string>> List(
      const std::string& path) const;
  [[nodiscard]] Result<std::string> Read(const std::string& path) const;
  [[nodiscard]] Status Write(const std::string& path,
                             const std::string& text) const;

 private:
  [[nodiscard]] Result<wire::NodesResponse> Nodes() const;
  [[nodiscard]] Result<wire::ProcessesResponse> Processes() const;

  Ask ask_;
};

}  // namespace ssi::mfs

#endif  // SSI_MFS_CONTROL_TREE_H_
