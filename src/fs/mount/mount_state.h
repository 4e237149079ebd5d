// State of one `ssictl mount`: the client for each node's top-level directory,
// the control tree, and the inodes.
#ifndef SSI_FS_MOUNT_MOUNT_STATE_H_
#define SSI_FS_MOUNT_MOUNT_STATE_H_

#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "base/result.h"
#include "fs/mount/control_tree.h"
#include "fs/mount/file_host_client.h"
#include "fs/mount/inode_table.h"
#include "fs/mount/wait_reporter.h"

namespace ssi::mfs {

// Owner:   Mount().
// Threads: any.
class MountState {
 public:
  static constexpr const char* kControl = ".ssi";

  MountState(ControlTree::Ask ask, ControlTree::Explain explain)
      : ask_(std::move(ask)), control_(ask_, std::move(explain)) {}

  // Returns the client for `node`, or null if the cluster has no such node.
  std::shared_ptr<FileHostClient> FilesOf(const std::string& node);
  [[nodiscard]] Result<std::vector<std::string>> NodeNames() const {
    return control_.List("nodes");
  }
  [[nodiscard]] const ControlTree& control() const { return control_; }
  [[nodiscard]] InodeTable& inodes() { return inodes_; }
  [[nodiscard]] WaitReporter& waits() { return waits_; }

 private:
  ControlTree::Ask ask_;
  ControlTree control_;
  InodeTable inodes_;
  WaitReporter waits_;
  std::mutex mutex_;
  std::map<std::string, std::shared_ptr<FileHostClient>>
      nodes_;  // guarded by mutex_
};

}  // namespace ssi::mfs

#endif  // SSI_FS_MOUNT_MOUNT_STATE_H_
