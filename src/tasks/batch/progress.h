// Shows the progress of a batch on its status line and to the daemon, which it
// also polls for the cluster's nodes.
#ifndef SSI_TASKS_BATCH_PROGRESS_H_
#define SSI_TASKS_BATCH_PROGRESS_H_

#include <array>
#include <functional>

#include "proto/control_link.h"
#include "tasks/batch/batch.h"
#include "tasks/batch/ledger.h"
#include "tasks/batch/status_line.h"

namespace ssi::batch {

// Owner:   Batch.
// Threads: event loop thread only.
class Progress {
 public:
  Progress(Loop& loop, const Options& options, const Queue& queue,
           const Ledger& ledger);

  StatusLine& line() { return line_; }
  void Show(const Executor& executor);
  void ShowSummary();
  // Does nothing while an earlier request is pending.
  void AskForNodes(
      std::function<void(const Result<wire::NodesResponse>&)> then);
  // For `ssictl jobs`.
  void ReportToDaemon(const Executor& executor);

 private:
  [[nodiscard]] wire::BatchStatus Describe(const Executor& executor) const;

  const Options& options_;
  const Queue& queue_;
  const Ledger& ledger_;
  SystemClock clock_;
  Nanos began_ = clock_.Boot();
  Nanos began_real_ = clock_.Real();
  Nanos shown_at_{};
  std::array<std::size_t, 4> shown_figures_{};
  StatusLine line_;
  proto::ControlLink link_;
  bool asked_ = false;
};

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_PROGRESS_H_
