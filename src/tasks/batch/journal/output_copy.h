// A copy of the results that a batch has printed to a regular file, beside its
// journal (docs/reference/stored-files.md). `--resume >FILE` empties that file
// before ssirun starts, and the lines that are done do not run again.
#ifndef SSI_TASKS_BATCH_JOURNAL_OUTPUT_COPY_H_
#define SSI_TASKS_BATCH_JOURNAL_OUTPUT_COPY_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "tasks/batch/journal/history.h"
#include "tasks/batch/journal/journal_file.h"

namespace ssi::batch {

// Owner:  Ledger.
// Errors: a failed write loses only the copy.
class OutputCopy {
 public:
  // Beyond this, only the positions of results are kept.
  static constexpr std::uint64_t kMaxBytes = std::uint64_t{64} << 20;

  struct Refill {
    std::set<std::uint64_t> restored;  // ids of lines
    std::set<std::uint64_t> lost;
  };

  // `journal` is the path of the journal, whose `history` has been read.
  OutputCopy(const std::string& journal, const History& history);

  // Call before anything is printed. If `refills`, and stdout is a file that
  // has lost results of the lines that are done, prints them again.
  Result<Refill> Restore(const History& history, bool refills);

  // `text` has just been written to stdout.
  void Add(std::uint64_t id, std::uint32_t attempt, std::string_view text);
  // For a line that has written to stdout by itself.
  void AddUncopied(std::uint64_t id, std::uint32_t attempt);
  // Call before the results are recorded.
  void Flush();
  // For syncing; -1 if there is none.
  [[nodiscard]] int fd() const { return file_ ? file_->fd() : -1; }

 private:
  struct Piece {
    std::uint32_t id = 0;
    std::uint32_t attempt = 0;
    std::uint64_t end = 0;  // its offset in the output
    std::string text{};     // empty if it was not kept
  };
  using Visit = std::function<void(bool is_for_stdout, const std::string& file,
                                   Piece piece)>;

  Status ForEachPiece(const History& history, const Visit& visit);
  void Append(JournalFile& to, const std::string& file, const Piece& piece);

  std::string path_;
  std::string stdout_name_;  // identifies it; empty unless it is a regular file
  std::unique_ptr<JournalFile> file_;
  std::string last_named_;  // the file that new pieces belong to
  std::uint64_t bytes_ = 0;
  std::uint64_t initial_size_ = 0;  // of stdout
};

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_JOURNAL_OUTPUT_COPY_H_
