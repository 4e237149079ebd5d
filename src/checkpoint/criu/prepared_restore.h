// A CRIU process that is started in the job's new namespaces and waits for a
// restore request. Used by RestoreJob.
#ifndef SSI_CHECKPOINT_CRIU_PREPARED_RESTORE_H_
#define SSI_CHECKPOINT_CRIU_PREPARED_RESTORE_H_

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/criu/criu_client.h"
#include "checkpoint/space/criu_launcher.h"

namespace ssi::checkpoint {

// Can be started before the images are complete. CRIU exits when this object is
// destroyed.
//
// Owner:   RestoreJob.
// Threads: one; the process must be single-threaded when CRIU starts
//          (CriuLauncher).
class PreparedRestore {
 public:
  // `taken` lists the job's pids and tids. They must come from the stopped job,
  // since a running one allocates more. `high_exits` is the result of
  // FindHighExitStatuses. `helper` is borrowed.
  static Result<std::unique_ptr<PreparedRestore>> Begin(
      CriuLauncher& place, std::vector<InheritedStream> streams,
      const std::vector<pid_t>& taken,
      const std::vector<pid_t>& high_exits = {},
      RestoreHelper* helper = nullptr);
  ~PreparedRestore();
  PreparedRestore(const PreparedRestore&) = delete;
  PreparedRestore& operator=(const PreparedRestore&) = delete;
  PreparedRestore(PreparedRestore&&) = delete;
  PreparedRestore& operator=(PreparedRestore&&) = delete;

  // Calls CriuClient::Restore and waits for CRIU to exit. Afterwards the job
  // is stopped, with its signals still pending. Modifies `images`. Call only
  // once.
  Result<HostPid> Restore(const std::string& images);

 private:
  PreparedRestore(CriuLauncher& place, std::vector<InheritedStream> streams,
                  RestoreHelper* helper)
      : place_(place), streams_(std::move(streams)), helper_(helper) {}

  CriuLauncher& place_;
  std::vector<InheritedStream> streams_;
  RestoreHelper* helper_;
  std::optional<CriuClient> criu_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_CRIU_PREPARED_RESTORE_H_
