// Runs a batch job (batch_jobs.h) undisturbed, and again with a checkpoint, a
// kill and a restart, for comparison. Used by the checkpoint and whole-job
// migration tests.
#ifndef SSI_TEST_CLUSTER_CHECKPOINT_INTERRUPTED_RUN_H_
#define SSI_TEST_CLUSTER_CHECKPOINT_INTERRUPTED_RUN_H_

#include <chrono>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "cluster/checkpoint/batch_jobs.h"
#include "support/cluster.h"
#include "support/modes.h"

namespace ssi::test {

// Returns the jobs whose programs are installed, in random order.
std::vector<BatchJob> ShuffledJobs(std::mt19937& random);

// A batch job runs in `directory`/work, with `out` and `err` next to that.
Spawn InDirectory(const std::string& directory);
RunResult ResultIn(const std::string& directory, const std::optional<int>& end);

// The reference run of a batch job.
struct Undisturbed {
  explicit Undisturbed(const BatchJob& job);
  RunResult result;
  std::chrono::milliseconds lasted{};
};

// A run in its own directory that is checkpointed, killed and restarted.
class InterruptedRun {
 public:
  InterruptedRun(const Cluster& cluster, const BatchJob& job);

  // Starts the job, checkpoints it after `moment`, and kills all of it after
  // `more`. Returns false if it exited before the checkpoint.
  bool SaveAndKill(std::chrono::milliseconds moment,
                   std::chrono::milliseconds more);
  // Restarts the job with its files rolled back, and waits for it to exit.
  RunResult Restart(const std::string& home);

 private:
  const Cluster& cluster_;
  const BatchJob& job_;
  TemporaryDirectory directory_;
};

// Checkpoints and kills the job at random times, restarts it on a random node,
// and compares the result with `expected`. Uses Catch2 assertions.
void CheckAtRandomMoment(const Cluster& cluster, const BatchJob& job,
                         const Undisturbed& expected, std::mt19937& random);

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_CHECKPOINT_INTERRUPTED_RUN_H_
