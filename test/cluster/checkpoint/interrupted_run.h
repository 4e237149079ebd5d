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

// Those whose programs are here.
std::vector<BatchJob> ShuffledJobs(std::mt19937& random);

// Of a batch job: its folder `work` below `directory`, `out` and `err` beside it.
Spawn InDirectory(const std::string& directory);
RunResult ResultIn(const std::string& directory, const std::optional<int>& end);

// A batch job as nobody disturbs it.
struct Undisturbed {
  explicit Undisturbed(const BatchJob& job);
  RunResult result;
  std::chrono::milliseconds lasted{};
};

// The same job with checkpoints, in a folder of its own: saved while it runs,
// killed, restarted.
class InterruptedRun {
 public:
  InterruptedRun(const Cluster& cluster, const BatchJob& job);

  // Starts it, saves it after `moment`, lets it go on for `more`, and kills all
  // of it. False where it had ended before it could be saved.
  bool SaveAndKill(std::chrono::milliseconds moment,
                   std::chrono::milliseconds more);
  // It goes on from its checkpoint, with the files of then, to its end.
  RunResult Restart(const std::string& home);

 private:
  const Cluster& cluster_;
  const BatchJob& job_;
  TemporaryDirectory directory_;
};

// Saved and killed at moments that `random` gives, restarted on a node that it
// gives, the job ends as ever. Catch2 assertions inside.
void CheckAtRandomMoment(const Cluster& cluster, const BatchJob& job,
                         const Undisturbed& expected, std::mt19937& random);

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_CHECKPOINT_INTERRUPTED_RUN_H_
