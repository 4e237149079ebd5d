// Registry of the batch queues (ssirun -q) running on this node. Each reports
// its own status, and a pidfd detects its exit. The daemon adds them to job
// listings.
#ifndef SSI_NODE_CONTROL_BATCH_LIST_H_
#define SSI_NODE_CONTROL_BATCH_LIST_H_

#include <map>
#include <string>

#include "base/result.h"
#include "process/procfs/process_handle.h"
#include "proto/control.pb.h"

namespace ssi {

class BatchList {
 public:
  explicit BatchList(std::string node) : node_(std::move(node)) {}

  Status Hear(wire::BatchStatus status);
  // Whether a batch's counts differ from those that it has last sent.
  [[nodiscard]] bool IsNews(const wire::BatchStatus& status) const;
  // Adds the batches that are still running.
  void AddTo(wire::JobsResponse& jobs);

 private:
  struct Batch {
    ProcessHandle process;
    wire::BatchStatus status;
  };

  void DropEnded();

  std::string node_;
  std::size_t running_ = 0;  // as of the last DropEnded()
  std::map<std::int32_t, Batch> batches_;
};

}  // namespace ssi

#endif  // SSI_NODE_CONTROL_BATCH_LIST_H_
