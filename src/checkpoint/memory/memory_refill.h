// Brings a job's memory from a checkpoint's packs into its restored processes,
// by the routes of refill_plan.h. Used by RestoreJob.
#ifndef SSI_CHECKPOINT_MEMORY_MEMORY_REFILL_H_
#define SSI_CHECKPOINT_MEMORY_MEMORY_REFILL_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/criu/criu_client.h"
#include "checkpoint/criu/page_request.h"
#include "checkpoint/memory/refill_plan.h"
#include "checkpoint/pages/page_reader.h"

namespace ssi::checkpoint {

// Owner:      RestoreJob, in the job's pid namespace.
// Threads:    one while CRIU creates the job's threads: another would take a
// pid
//             that the job may need.
// Invariants: whatever CRIU has not asked for is installed, so the memory is
//             right however CRIU reads its images.
// Errors:     fail the restore before any process has run.
class MemoryRefill final : public RestoreHelper {
 public:
  explicit MemoryRefill(PageReader reader) : reader_(std::move(reader)) {}

  // Adds the paged images to the directory with all others, and edits these.
  Status Prepare(const std::string& images);

  [[nodiscard]] std::string ServerName() const override { return name_; }
  [[nodiscard]] int ServerFd() const override { return listener_.get(); }
  Status Serve() override;
  Status OnMapped() override;

 private:
  struct Image {
    const PagedFile* file = nullptr;
    std::optional<HostPid> process{};  // or else it is of shared memory
    std::vector<RefillPart> parts{};
    // The indexes of the parts that CRIU knows of, by their offsets for it.
    std::map<std::uint64_t, std::size_t> visible{};
    std::vector<bool> was_served{};
  };

  Status PlanProcesses(const std::string& images);
  Status WriteImageFile(const std::string& path, Image& image);
  Status Listen();
  Status Answer(const PageRequest& request, int client);

  PageReader reader_;
  std::map<std::uint64_t, Image> images_;  // by N of pages-N.img
  std::string name_;
  UniqueFd listener_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_MEMORY_MEMORY_REFILL_H_
