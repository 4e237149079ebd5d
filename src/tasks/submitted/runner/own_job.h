// What a runner asks of Slurm for its own job.
#ifndef SSI_TASKS_SUBMITTED_RUNNER_OWN_JOB_H_
#define SSI_TASKS_SUBMITTED_RUNNER_OWN_JOB_H_

#include <optional>
#include <string>

#include "slurm/jobs/slurm_client.h"
#include "tasks/submitted/runner/own_element.h"

namespace ssi::queue {

// Each method blocks while the controller is silent: for as long as Slurm's
// commands wait, or for a few seconds while the script runs.
class OwnSlurmJob {
 public:
  explicit OwnSlurmJob(OwnElement& own) : own_(own) {}

  void SetScriptRuns(bool runs) { script_runs_ = runs; }
  // Of the last answer.
  [[nodiscard]] Nanos latency() const { return latency_; }

  [[nodiscard]] std::optional<slurm::JobView> Show();
  [[nodiscard]] slurm::SiteRules Rules() const {
    return slurm::SiteRules::Parse(Client().DescribeSite());
  }
  [[nodiscard]] bool IsGraceFinal(const slurm::JobView& job) const;

  // Unlike Revive(), this does not bring a cancelled job back.
  [[nodiscard]] Status Requeue() const;
  [[nodiscard]] Status Revive() const;
  // Goes on in a new job, on which the waiting dependents then depend.
  // Returns its id.
  Result<std::string> Resubmit();
  // Call as a run begins. If the job that has submitted this one was cancelled
  // just then, this one is cancelled too.
  Status InheritCancellation();
  // False only if Slurm says that no other node could take the job.
  [[nodiscard]] bool HasOtherNode(const slurm::JobView& job) const;
  [[nodiscard]] Status ExcludeThisNode(const slurm::JobView& job) const;
  [[nodiscard]] Status SetTimeLimit(const slurm::JobView& job,
                                    unsigned minutes) const;
  // For a job that is requeued already. The limit may remain as it is, and does
  // if somebody else has just changed it.
  void SetNextTimeLimit(unsigned minutes);
  // Passes on what `ssictl update` has changed, for a job that is requeued.
  void ApplyUpdates();
  // Sets the comment that squeue shows, unless the user has; "" removes it.
  void Comment(const std::string& text);
  // Whether a new job could be submitted from this node.
  [[nodiscard]] bool CanSubmit() const;
  // Keeps the next run's ranks together.
  void RequireOneNode() const;
  // Under --array=...%1, Slurm would start the next element while this one
  // waits for its next allocation.
  void ChainLaterElements() const;

 private:
  static constexpr Nanos kBriefWait = std::chrono::seconds(4);

  [[nodiscard]] slurm::SlurmClient Client() const;
  [[nodiscard]] Status Update(const std::string& job,
                              slurm::Words changes) const;

  OwnElement& own_;
  bool script_runs_ = false;
  Nanos latency_{};
  Nanos brief_wait_ = kBriefWait;
};

}  // namespace ssi::queue

#endif  // SSI_TASKS_SUBMITTED_RUNNER_OWN_JOB_H_
