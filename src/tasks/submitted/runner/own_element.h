// The element of a job that this allocation runs: its lease, and its record.
#ifndef SSI_TASKS_SUBMITTED_RUNNER_OWN_ELEMENT_H_
#define SSI_TASKS_SUBMITTED_RUNNER_OWN_ELEMENT_H_

#include <memory>
#include <string>

#include "base/environment.h"
#include "process/owner_lease.h"
#include "tasks/submitted/job_line.h"
#include "tasks/submitted/job_record.h"

namespace ssi::queue {

// Such a fault passes, and is not the job's or its node's.
inline bool IsStorageUnwritable(const Error& error) {
  return error.sys_errno == ENOSPC || error.sys_errno == EDQUOT ||
         error.sys_errno == EROFS;
}

std::string ShortHostName();

// Of several runs, the one in the later Slurm job or restart wins.
class OwnElement {
 public:
  // Finds out from Slurm's variables which it is, and waits for an earlier run
  // to end. Fails if a later one has begun.
  static Result<std::unique_ptr<OwnElement>> Claim(JobRecord record,
                                                   int generation);
  explicit OwnElement(JobRecord record) : record_(std::move(record)) {}

  [[nodiscard]] const JobRecord& record() const { return record_; }
  [[nodiscard]] const Job& job() const { return record_.job(); }
  [[nodiscard]] std::uint32_t index() const { return index_; }
  [[nodiscard]] Element element() const;
  [[nodiscard]] const std::string& directory() const { return directory_; }
  // As in "12_3", since the plain id of the last element names its whole array.
  [[nodiscard]] const std::string& slurm_job() const { return slurm_job_; }
  [[nodiscard]] unsigned restarts() const { return restarts_; }
  [[nodiscard]] int generation() const { return generation_; }
  [[nodiscard]] std::uint32_t position() const { return position_; }
  // As Slurm has set it up.
  [[nodiscard]] const Environment& environment() const { return environment_; }
  // What ssi adds for any script, as for OverrideVariables().
  [[nodiscard]] Words OwnVariables() const;
  // Where it has run last, if the record still says so.
  [[nodiscard]] const std::string& last_node() const { return last_node_; }
  // Whether that run had no chance to record its end.
  [[nodiscard]] bool was_lost() const { return was_lost_; }
  // Whether `ssictl cancel` has named it.
  [[nodiscard]] bool IsCancelled() const;

  [[nodiscard]] ElementRecord& state() { return state_; }
  [[nodiscard]] accounting::Task& task() { return task_; }
  void AddMessage(const std::string& text);
  // Stores state() and task(), if this run still has the lease.
  Status Commit();

  // Call every second. Fails once another run has taken the element.
  Status Renew();
  [[nodiscard]] OwnerLease& lease() { return *lease_; }
  [[nodiscard]] bool IsSuperseded() const { return ReadClaim() > rank_; }

  // Returns whether job() has changed.
  bool ReloadJob();

  [[nodiscard]] bool HasScriptRequeued() const;
  void ForgetOwnRequeue() const;
  // Forgets its checkpoints and the time that it has used.
  Status StartAfresh();
  // After its result has been recorded.
  void CleanUp();

 private:
  Status Identify();
  Status Acquire();
  Status AwaitTurn();
  void RemoveCheckpoints() const;
  [[nodiscard]] std::uint64_t ReadClaim() const;

  JobRecord record_;
  Environment environment_ = OwnEnvironment();
  std::string last_node_;
  bool was_lost_ = false;
  JobArray array_;
  std::uint32_t index_ = 0;
  std::uint32_t position_ = 0;
  int generation_ = 0;
  std::uint32_t slurm_id_ = 0;  // of this allocation
  std::string slurm_job_;
  unsigned restarts_ = 0;
  std::uint64_t rank_ = 0;
  std::string directory_;
  std::unique_ptr<OwnerLease> lease_;
  ElementRecord state_;
  accounting::Task task_;
};

}  // namespace ssi::queue

#endif  // SSI_TASKS_SUBMITTED_RUNNER_OWN_ELEMENT_H_
