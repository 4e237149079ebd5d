// The file of a journal: a header with the version, then one checksummed record
// on each line. docs/reference/stored-files.md describes the format.
#ifndef SSI_TASKS_BATCH_JOURNAL_JOURNAL_FILE_H_
#define SSI_TASKS_BATCH_JOURNAL_JOURNAL_FILE_H_

#include <sys/types.h>

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi::batch {

std::uint64_t HashOfText(std::string_view text);

// Calls `each` for the lines of a regular file until it returns false. Returns
// the rest after the last newline.
Result<std::string> ForEachLineOf(
    int fd, const std::function<bool(std::string_view)>& each);

// Threads: Append(), Flush() and Sync() are thread-safe.
// Errors:  after a failed write or sync, all later ones fail too.
class JournalFile {
 public:
  static Result<std::unique_ptr<JournalFile>> Open(const std::string& path);
  // Creates the file, which must not exist.
  static Result<std::unique_ptr<JournalFile>> Create(const std::string& path);

  // Visits the records up to the first damaged one, where writing will go on.
  // Fails if this is no journal of a known version, or `each` returns false.
  Status Read(const std::function<bool(std::string_view)>& each);

  // For a file that is locked, and synced often: see RelockAndRewrite().
  void SurviveLostLock() { unsynced_.emplace(); }
  // Whether the copy that is kept for that has grown too large.
  [[nodiscard]] bool NeedsSync();

  void Append(std::string_view record);
  // After Flush() the records survive this process, after Sync() this machine.
  Status Flush();
  Status Sync();
  // Needs no free space if `record` is no longer than the last one written.
  void ReplaceLast(std::string_view record);

  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] int fd() const { return file_.get(); }

 private:
  JournalFile(std::string path, UniqueFd file)
      : path_(std::move(path)), file_(std::move(file)) {}
  void WriteBuffer();
  Status RecoverFrom(Status failure, off_t end);

  const std::string path_;
  UniqueFd file_;
  std::atomic<bool> directory_synced_ = false;
  std::mutex mutex_;  // guards the rest
  std::string buffer_;
  std::optional<std::string> unsynced_;  // the end of what was written
  off_t size_ = 0;                       // of the valid part
  off_t last_record_ = 0;
  bool may_be_torn_ = false;
  Status health_;
};

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_JOURNAL_JOURNAL_FILE_H_
