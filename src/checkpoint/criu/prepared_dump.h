#ifndef SSI_CHECKPOINT_CRIU_PREPARED_DUMP_H_
#define SSI_CHECKPOINT_CRIU_PREPARED_DUMP_H_

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "checkpoint/criu/criu_client.h"
#include "checkpoint/criu/hidden_areas.h"
#include "checkpoint/space/job_place.h"
#include "process/memory/memory.h"

namespace ssi::checkpoint {

// criu, which was started to save a job and waits for the word: it takes longer
// to start than to save a small one.
//
// Owner:      who saves the job, or gives it up: then criu ends before it has
//             looked at any process.
// Threads:    one, with no others beside it when it begins (JobPlace).
class PreparedDump {
 public:
  // The job may still run. `images`: the folder, which is there.
  // `terminals`: those that were opened outside of its namespaces, by their
  // keys (saved_streams.h).
  static Result<std::unique_ptr<PreparedDump>> Begin(
      JobPlace& place, HostPid root, std::string images,
      std::vector<std::string> terminals);
  ~PreparedDump();
  PreparedDump(const PreparedDump&) = delete;
  PreparedDump& operator=(const PreparedDump&) = delete;
  PreparedDump(PreparedDump&&) = delete;
  PreparedDump& operator=(PreparedDump&&) = delete;

  [[nodiscard]] const std::string& images() const { return images_; }
  // Once the job is stopped: begins anew where criu was told otherwise than is
  // so now.
  Status JobIsStopped(const std::vector<std::string>& terminals);
  // Its pages in these areas are not in the images; hidden_areas.h.
  void Hide(HostPid process, const std::vector<MemoryRun>& runs) {
    hidden_.Hide(process, runs);
  }
  // Returns when criu has nothing to do any more but to save the job.
  Status AwaitReady() { return criu_->AwaitReady(); }
  // CriuClient::Dump: the job is stopped, and stays so.
  Status Dump() { return criu_->Dump(); }

 private:
  PreparedDump(JobPlace& place, HostPid root, std::string images,
               HiddenAreas hidden)
      : place_(place),
        root_(root),
        images_(std::move(images)),
        hidden_(std::move(hidden)) {}
  Status Start(std::vector<std::string> terminals);

  JobPlace& place_;
  HostPid root_;
  std::string images_;
  HiddenAreas hidden_;
  std::optional<CriuClient> criu_;
  std::vector<std::string> terminals_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_CRIU_PREPARED_DUMP_H_
