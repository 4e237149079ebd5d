// What a batch knows and stores about its lines. Keeps the queue, the journal,
// the list of failed lines and the job log in step.
#ifndef SSI_TASKS_BATCH_LEDGER_H_
#define SSI_TASKS_BATCH_LEDGER_H_

#include <cstdint>
#include <optional>
#include <string>

#include "tasks/batch/batch.h"
#include "tasks/batch/disbatch.h"
#include "tasks/batch/failed_lines.h"
#include "tasks/batch/job_log.h"
#include "tasks/batch/journal/journal.h"
#include "tasks/batch/journal/output_copy.h"
#include "tasks/batch/queue.h"

namespace ssi::batch {

// Owner:   Batch.
// Threads: event loop thread only.
class Ledger {
 public:
  // `fail` makes the batch end with status 125, but does not stop it.
  Ledger(const Options& options, Queue& queue, Warn warn, Warn fail);

  // Call before reading the task file. If that is the list of a run that was
  // killed, adds the missing lines to it.
  Status PrepareTaskFile();
  Status OpenForLines(bool from_regular_file);
  // Also queues the command.
  Status OpenForCommand();

  // Takes the next line of the input, whatever it is.
  void AddLine(const std::string& line);
  void EndInput();
  // Call before a line starts.
  void Flush() { journal_->Flush(); }
  // Exits if another ssirun has taken the batch over. Call before acting on it.
  void ExitIfReplaced() { leases_.ExitIfLost(); }
  // Call twice a second while results come in.
  void Tick();

  [[nodiscard]] bool IsFromEarlierRun(std::uint64_t id) const {
    return id <= earlier_lines_;
  }
  [[nodiscard]] bool WillRetry(std::uint64_t id,
                               const TaskResult& result) const;
  // Returns what to tell the user of a result, or "".
  [[nodiscard]] std::string MessageFor(const Task& task,
                                       const TaskResult& result) const;
  // This output of a line has gone to stdout.
  void OnPrinted(std::uint64_t id, std::string_view text);
  // Records an attempt, after `printed` bytes of its output.
  void Record(const Task& task, const TaskResult& result,
              std::uint64_t printed);
  // Starts no more lines. Lists the unfinished ones at once, because this
  // process may be killed next.
  void GiveUp();

  [[nodiscard]] const std::string& run_directory() const {
    return run_directory_;
  }
  void SetRunDirectory(const std::string& path);
  [[nodiscard]] const CheckpointStates& checkpoints() const {
    return checkpoints_;
  }
  void SetCheckpointState(std::uint64_t id, CheckpointState state);
  void RemoveLater(const std::string& path) { journal_->RemoveLater(path); }

  // Returns false if the journal lacks some results.
  bool Finish();
  void Close();
  // Includes the lines that earlier runs have done.
  [[nodiscard]] Counts counts() const;
  // "; jobs.failed lists the 4 lines"
  [[nodiscard]] std::string ListText() const;

 private:
  struct Listing {
    std::size_t lines = 0;
    std::size_t lost = 0;  // there was no room for them
    std::size_t last_stage = 0;
    bool needs_rewrite = false;
  };

  Status Begin();
  Status RestoreOutput();
  void ReportLostOutput();
  void HaltIfDue();
  void AddExpandedLine(std::string line);
  void AddTask(std::string line);
  void AddAgain(Task& task, std::uint32_t id);
  void PassBarriers();
  void List(const Task& task);
  void ReportNotRun(const Task& task);
  void WarnAt(std::uint64_t line_number, const std::string& warning);
  [[nodiscard]] bool IsWorthSyncing() const;
  bool Sync();

  const Options& options_;
  Queue& queue_;
  Warn warn_;
  Warn fail_;
  Nanos began_ = SystemClock().Boot();
  JournalLeases leases_{options_.direct, warn_};  // outlive the files
  std::string unleased_journal_;  // of a command that has just begun
  FoundJournal found_;            // until the end of the input
  FailedLines list_;
  Listing listing_;
  JobLog log_;
  std::optional<OutputCopy> copy_;  // outlives the journal's thread
  std::optional<Journal> journal_;
  std::set<std::uint64_t> lost_output_;  // ids, until the end of the input
  std::vector<std::uint64_t> lost_line_numbers_;
  std::string run_directory_;
  CheckpointStates checkpoints_;
  DisbatchExpander expander_{options_.file};
  WarningLimit warnings_;
  std::uint64_t line_number_ = 0;
  std::size_t earlier_lines_ = 0;
  std::size_t skipped_ = 0;
  // The last run that executes any of the lines so far, and any of those before
  // the last barrier. A line's result is stale if it is older than the latter.
  std::uint32_t latest_run_ = 0;
  std::uint32_t latest_run_before_barrier_ = 0;
  std::size_t reported_not_run_ = 0;
  bool prints_to_file_ = false;
};

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_LEDGER_H_
