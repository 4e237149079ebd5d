// Asks squeue(1) for the state and the end of one job, without blocking the
// event loop. Used by AllocationWatch for this node, and by Suspensions for
// others.
#ifndef SSI_NODE_ALLOCATION_SLURM_JOB_QUERY_H_
#define SSI_NODE_ALLOCATION_SLURM_JOB_QUERY_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "base/loop.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "process/procfs/process_handle.h"

namespace ssi {

struct SlurmJobStatus {
  enum class State : std::uint8_t { kRunning, kSuspended, kOver };
  State state = State::kOver;
  std::optional<Nanos> end{};  // since the epoch; nullopt: no limit
};

// Parses the output and the messages of `squeue -o "%e %T %A"`.
Result<SlurmJobStatus> ParseSlurmJobStatus(const std::string& text,
                                           const std::string& job);

// The daemon reaps squeue along with its other children.
//
// Threads: event loop thread only.
class SlurmJobQuery {
 public:
  using OnStatus = std::function<void(const Result<SlurmJobStatus>&)>;

  explicit SlurmJobQuery(Loop& loop) : loop_(loop), limit_(loop) {}
  ~SlurmJobQuery() { Cancel(); }
  SlurmJobQuery(const SlurmJobQuery&) = delete;
  SlurmJobQuery& operator=(const SlurmJobQuery&) = delete;

  // Cancels the previous query.
  void Start(const std::string& job, OnStatus on_status);
  void Cancel();

 private:
  Status SpawnSqueue(const std::string& job);
  void Finish(const Result<SlurmJobStatus>& status);

  Loop& loop_;
  OnStatus on_status_;
  UniqueFd output_;
  ProcessHandle process_;
  std::optional<ExitWatch> exit_;
  Timer limit_;
};

}  // namespace ssi

#endif  // SSI_NODE_ALLOCATION_SLURM_JOB_QUERY_H_
