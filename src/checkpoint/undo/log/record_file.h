// An append-only file of checksummed records. Its header says how much has been
// synced, which tells damage from the unsynced tail that a power failure may
// tear. The format, little-endian:
//
//   header  "ssi-records 1\n" padded to 16 bytes; u64 synced length; its u64
//           XXH3; 224 bytes that say why writing failed, if it did
//   record  u64 size; u64 XXH3 of the data, seeded with this position; the data
#ifndef SSI_CHECKPOINT_UNDO_LOG_RECORD_FILE_H_
#define SSI_CHECKPOINT_UNDO_LOG_RECORD_FILE_H_

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi::undo {

// Threads: one.
// Errors:  call MarkIncomplete() after any, and write no more.
class RecordWriter {
 public:
  // The caller syncs the directory.
  static Result<RecordWriter> Create(const std::string& path);

  // Buffers a record and returns its position.
  std::uint64_t Append(std::string_view data);
  // Overwrites an unsynced record with one of the same size.
  Status Replace(std::uint64_t position, std::string_view data);
  // After Flush() the records survive this process, after Sync() this machine.
  Status Flush();
  Status Sync();
  // Makes readers fail with `reason`. Needs no free space.
  void MarkIncomplete(std::string_view reason);

  [[nodiscard]] std::uint64_t size() const { return flushed_ + buffer_.size(); }
  [[nodiscard]] std::uint64_t synced() const { return synced_; }

 private:
  RecordWriter(std::string path, UniqueFd file)
      : path_(std::move(path)), file_(std::move(file)) {}

  std::string path_;
  UniqueFd file_;
  std::string buffer_;
  std::uint64_t flushed_ = 0;
  std::uint64_t synced_ = 0;
};

// Errors: kInvalid, naming the file, if it is incomplete, torn or damaged.
class RecordReader {
 public:
  static Result<RecordReader> Open(const std::string& path);

  [[nodiscard]] Result<std::string> ReadFirst() const;
  [[nodiscard]] Result<std::string> ReadRecord(std::uint64_t position) const;
  // Returns false if it has stopped at an unsynced record that is torn.
  using OnRecord =
      std::function<Status(std::uint64_t position, const std::string&)>;
  [[nodiscard]] Result<bool> ForEach(const OnRecord& each) const;
  // Stops at any damage, and fails only if the file cannot be read. `from` is
  // the position of a record, or 0.
  [[nodiscard]] Status ForEachIntact(std::uint64_t from,
                                     const OnRecord& each) const;
  // Why it was marked incomplete, or "".
  [[nodiscard]] const std::string& failure() const { return failure_; }

 private:
  RecordReader() = default;

  std::string path_;
  UniqueFd file_;
  std::uint64_t size_ = 0;
  std::uint64_t synced_ = 0;
  std::string failure_;
};

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_LOG_RECORD_FILE_H_
