// Gives a Slurm job to each unfinished element that lacks one: after a retry,
// where Slurm does not requeue, and at a limit on submissions.
#ifndef SSI_TASKS_SUBMITTED_FEEDER_H_
#define SSI_TASKS_SUBMITTED_FEEDER_H_

#include <memory>

#include "process/owner_lease.h"
#include "tasks/submitted/job_record.h"

namespace ssi::queue {

// The right to change a job's ledger.
class LedgerLock {
 public:
  // Waits for another holder, for up to half a minute.
  static Result<LedgerLock> Acquire(const JobRecord& record);

  [[nodiscard]] const JobRecord& record() const { return *record_; }
  [[nodiscard]] Ledger& ledger() { return ledger_; }
  // Adds spans, and stores the ledger.
  Status Set(const Positions& positions, Span::State state);
  Status Commit();
  // Call at least every 20 seconds.
  Status Renew() { return lease_->Confirm(); }

 private:
  const JobRecord* record_ = nullptr;
  std::unique_ptr<OwnerLease> lease_;
  Ledger ledger_;
};

// Makes the jobs that wait for `job` by `singleton` wait for `slurm_id` too.
// Slurm would let them pass a later id, or a job that it has cancelled and that
// is about to requeue itself.
void KeepNamesakesWaiting(const Job& job, const std::string& slurm_id);

// Gives an element that runs as `slurm_job` a new Slurm job at once, or leaves
// it waiting. That starts only afterwards: it could spend its whole allocation
// waiting for the lease.
Status Resubmit(LedgerLock& lock, std::uint32_t position,
                const std::string& slurm_job);

// Submits what there is room for, oldest first. Returns whether anything is
// left that may start later.
bool FeedJobs();
// Calls FeedJobs(), and if need be starts a process that repeats that, unless
// this host has one.
void EnsureFeeder();
// Leaves all of it to that process, if there is one. A look at each job that is
// held back would make a series of submissions quadratic.
void FeedUnlessFed();
// That process.
void RunFeeder();

}  // namespace ssi::queue

#endif  // SSI_TASKS_SUBMITTED_FEEDER_H_
