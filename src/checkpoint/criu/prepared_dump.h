// A CRIU process that is started ahead of a dump, while the job still runs,
// because starting CRIU takes longer than dumping a small job. Created by
// BeginCheckpoint; SnapshotPages and PreCopySender hide memory from it.
#ifndef SSI_CHECKPOINT_CRIU_PREPARED_DUMP_H_
#define SSI_CHECKPOINT_CRIU_PREPARED_DUMP_H_

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "checkpoint/criu/criu_client.h"
#include "checkpoint/criu/hidden_areas.h"
#include "checkpoint/space/criu_launcher.h"
#include "process/memory/memory.h"
#include "process/memory/vmas.h"

namespace ssi::checkpoint {

// CRIU waits until Dump() is called. If this object is destroyed first, CRIU
// exits without having touched any process.
//
// Owner:   BegunCheckpoint.
// Threads: one; the process must be single-threaded when CRIU starts
//          (CriuLauncher).
class PreparedDump {
 public:
  // The job may still be running. `images` is an existing directory.
  // `externals` has the keys (saved_streams.h) of the terminals and files that
  // were opened outside the job's namespaces, and of sockets whose peers are
  // outside.
  static Result<std::unique_ptr<PreparedDump>> Begin(
      CriuLauncher& place, HostPid root, std::string images,
      std::vector<std::string> externals);
  ~PreparedDump();
  PreparedDump(const PreparedDump&) = delete;
  PreparedDump& operator=(const PreparedDump&) = delete;
  PreparedDump(PreparedDump&&) = delete;
  PreparedDump& operator=(PreparedDump&&) = delete;

  [[nodiscard]] const std::string& images() const { return images_; }
  // Call once the job is stopped. Restarts CRIU if the information that it was
  // started with is out of date.
  Status JobIsStopped(const std::vector<std::string>& externals);
  // Omits these pages of `process` from the images (hidden_areas.h).
  void Hide(HostPid process, const std::vector<MemoryRun>& runs) {
    hidden_.Hide(process, runs);
  }
  void HideFilters() { hidden_.HideFilters(); }

  // Blocks until CRIU has finished starting up.
  Status AwaitReady() { return criu_->AwaitReady(); }
  // Calls CriuClient::Dump, and completes the images. `processes` are those of
  // the job, without zombies. They must be stopped and remain so.
  Status Dump(std::span<const HostPid> processes);

 private:
  PreparedDump(CriuLauncher& place, HostPid root, std::string images,
               HiddenAreas hidden)
      : place_(place),
        root_(root),
        images_(std::move(images)),
        hidden_(std::move(hidden)) {}
  Status Start(std::vector<std::string> externals);
  // Returns the corrections that the images will need (mapping_view.h).
  Result<std::vector<Vma>> ShowMappings(HostPid process);

  CriuLauncher& place_;
  HostPid root_;
  std::string images_;
  HiddenAreas hidden_;
  std::optional<CriuClient> criu_;
  std::vector<std::string> externals_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_CRIU_PREPARED_DUMP_H_
