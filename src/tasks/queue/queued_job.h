// A submitted job with the states of its elements, their journal, and its
// records for ssictl.
#ifndef SSI_TASKS_QUEUE_QUEUED_JOB_H_
#define SSI_TASKS_QUEUE_QUEUED_JOB_H_

#include <deque>
#include <memory>
#include <ranges>
#include <string>

#include "tasks/accounting/states.h"
#include "tasks/accounting/writer.h"
#include "tasks/batch/checkpoint_states.h"
#include "tasks/batch/journal/journal_file.h"
#include "tasks/queue/dependencies.h"
#include "tasks/queue/job_line.h"
#include "tasks/queue/store.h"

namespace ssi::queue {

// Owner:  the Scheduler. Clients only load it.
// Errors: Sync() reports those of the journal.
class QueuedJob {
 public:
  using Positions = std::ranges::iota_view<std::size_t, std::size_t>;

  static Result<std::shared_ptr<QueuedJob>> Load(const Store& store,
                                                 std::uint32_t id);
  QueuedJob(std::string directory, Job job, JobArray array,
            Dependencies dependencies);

  [[nodiscard]] const Job& job() const { return job_; }
  [[nodiscard]] const Elements& elements() const { return elements_; }
  [[nodiscard]] const std::string& run_directory() const {
    return run_directory_;
  }
  // By an element's position plus 1, which is the id of its task.
  [[nodiscard]] const batch::CheckpointStates& checkpoints() const {
    return checkpoints_;
  }
  // The option of the last `ssictl retry`, if any.
  [[nodiscard]] const std::string& retry_mode() const { return retry_mode_; }
  [[nodiscard]] Element At(std::size_t position) const {
    return {job_, elements_.array(), position};
  }
  [[nodiscard]] Positions PositionsOf(const JobName& name) const;
  [[nodiscard]] accounting::Task RecordOf(std::size_t position) const;

  // Finds the elements that may start, and whether any ever will.
  void Review(const Dependencies::Facts& facts);
  [[nodiscard]] std::size_t ready() const { return ready_.size(); }
  [[nodiscard]] std::size_t FirstReady() const { return ready_.front(); }
  [[nodiscard]] bool IsBlocked() const {
    return verdict_ == Dependencies::Verdict::kBlocked &&
           elements_.Count(Elements::State::kTaken) == 0;
  }

  void Take(std::size_t position);
  void PutBack(std::size_t position);
  // `record` has the state "done", "failed" or "cancelled".
  void End(const accounting::Task& record);
  void EndWaiting(Positions positions, accounting::TaskState state,
                  const std::string& cause);
  // For an element that runs: a later owner must not go on with it.
  void NoteCancellation(std::size_t position);
  // Makes those that have failed or were cancelled wait again.
  void Retry(Positions positions, const std::string& mode);
  void SetRunDirectory(const std::string& path);
  void SetCheckpointState(std::uint64_t task, batch::CheckpointState state);
  Status Sync();

  void AddMessage(const std::string& text);
  // `summary` has the tasks that are taken.
  void WriteSummary(accounting::Batch summary);

 private:
  bool Apply(std::string_view record);
  // Applies a record, and keeps it for Sync().
  void Commit(const std::string& record);
  Status OpenJournal();

  std::string directory_;
  Job job_;
  Elements elements_;
  Dependencies dependencies_;
  Dependencies::Verdict verdict_ =
      Dependencies::Verdict::kMet;  // the best of the waiting elements
  std::deque<std::size_t> ready_;
  std::string run_directory_;
  std::string retry_mode_;
  batch::CheckpointStates checkpoints_;
  std::vector<std::string> unsynced_;            // records
  std::unique_ptr<batch::JournalFile> journal_;  // once it has been written
  std::vector<std::string> messages_;
  accounting::Writer writer_;
};

}  // namespace ssi::queue

#endif  // SSI_TASKS_QUEUE_QUEUED_JOB_H_
