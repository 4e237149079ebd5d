// Writes the records of one run (docs/reference/stored-files.md). A result is
// written at once, and a thread syncs results in groups.
#ifndef SSI_TASKS_BATCH_JOURNAL_JOURNAL_H_
#define SSI_TASKS_BATCH_JOURNAL_JOURNAL_H_

#include <atomic>
#include <cstdint>
#include <string>
#include <thread>
#include <vector>

#include "tasks/batch/executor.h"
#include "tasks/batch/journal/find_journal.h"

namespace ssi::batch {

// Owner:   Ledger.
// Threads: event loop thread only.
// Errors:  warns once, and records no more. Works without a file too.
class Journal {
 public:
  enum class Verdict : std::uint8_t {
    kDone,
    kPrinted,  // done, once its output is on disk
    kFailed,
    kRetry,
  };

  // `outputs` are the fds of the files to sync before the results.
  Journal(FoundJournal& found, const std::string& list,
          std::vector<int> outputs, Warn warn);
  ~Journal() { AwaitSync(); }
  Journal(const Journal&) = delete;
  Journal& operator=(const Journal&) = delete;

  // These are buffered until Flush(). AddLine() returns the new id.
  std::uint64_t AddLine(const std::string& text);
  void AddAgain(std::uint64_t id);
  void AddBarrier(Barrier barrier);
  void AddEndOfInput();
  void AddRunDirectory(const std::string& path);
  void AddCheckpointState(std::uint64_t id, CheckpointState state);
  void AddResult(const Task& task, Verdict verdict, const std::string& row);
  // Adds an fd to those that are synced before the results.
  void AddOutput(int fd);
  // Removes `path` when the results so far are durable.
  void RemoveLater(const std::string& path);

  // Returns false if records have been lost.
  bool Flush();
  void SyncInBackground();
  bool Sync();
  // Like Sync(), but does not wait for the disk.
  bool SkipSync();
  // Records that the list of failed lines is complete.
  void End();
  void Remove();

 private:
  void Append(std::string_view record);
  void AwaitSync();
  // Runs on either thread.
  void Commit(std::uint64_t results, const std::vector<std::string>& files);

  std::unique_ptr<JournalFile> file_;
  std::vector<int> outputs_;
  Warn warn_;
  std::uint32_t run_;
  std::uint64_t lines_;
  std::uint64_t results_;
  std::uint64_t synced_results_ = 0;  // belongs to Commit()
  bool names_directory_;
  bool dirty_ = false;
  std::vector<std::string> to_remove_;
  std::thread syncer_;
  std::atomic<bool> syncing_ = false;
};

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_JOURNAL_JOURNAL_H_
