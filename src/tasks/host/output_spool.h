// Holds one output stream of a direct task until home has printed it: the
// newest bytes in memory, and older ones in a shared file at their offsets.
#ifndef SSI_TASKS_HOST_OUTPUT_SPOOL_H_
#define SSI_TASKS_HOST_OUTPUT_SPOOL_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"
#include "base/unique_fd.h"
#include "tasks/tasks.pb.h"

namespace ssi::tasks {

class OutputSpool {
 public:
  // The file is created when it is first needed.
  explicit OutputSpool(std::string path) : path_(std::move(path)) {}

  // Continues after the first `size` bytes that an earlier start has synced.
  Status Resume(std::uint64_t size);

  void Append(std::string_view data) { tail_ += data; }
  // Moves the bytes in memory to the file. After an error they are still held.
  Status Spill();
  // Makes the file durable, and visible to other nodes.
  Status Sync();
  // Gives up the bytes before `offset`.
  void Discard(std::uint64_t offset);

  // Returns at least one byte, if `offset` is from begin() to below size().
  [[nodiscard]] Result<std::string> Read(std::uint64_t offset,
                                         std::size_t most) const;
  [[nodiscard]] SpooledOutput Describe() const;

  [[nodiscard]] std::uint64_t begin() const { return begin_; }
  [[nodiscard]] std::uint64_t size() const { return tail_at_ + tail_.size(); }
  [[nodiscard]] std::size_t in_memory() const { return tail_.size(); }

 private:
  std::string path_;
  UniqueFd file_;
  std::uint64_t begin_ = 0;
  std::uint64_t tail_at_ = 0;
  std::string tail_;
  Status synced_;  // the kernel reports lost pages only once
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOST_OUTPUT_SPOOL_H_
