// Tells the daemon how long each thread waits for each node's files, so that
// the balancer can migrate a process to them (balancer/data_affinity.h).
#ifndef SSI_FS_MOUNT_WAIT_REPORTER_H_
#define SSI_FS_MOUNT_WAIT_REPORTER_H_

#include <sys/types.h>

#include <condition_variable>
#include <map>
#include <mutex>
#include <stop_token>
#include <string>
#include <utility>

#include "base/clock.h"
#include "fs/mount/control_tree.h"

namespace ssi::mfs {

// Owner:   MountState.
// Threads: any.
class WaitReporter {
 public:
  // Names the thread whose request the calling thread serves; 0 for none.
  static void SetRequester(pid_t thread);
  void Add(const std::string& node, Nanos waited);
  // Reports five times a second while the mount is in use.
  void Run(const std::stop_token& stop, const ControlTree::Ask& ask);

 private:
  std::mutex mutex_;
  std::condition_variable_any changed_;
  // By thread and node; guarded by mutex_.
  std::map<std::pair<pid_t, std::string>, wire::MountWaits::Wait> waits_;
};

}  // namespace ssi::mfs

#endif  // SSI_FS_MOUNT_WAIT_REPORTER_H_
