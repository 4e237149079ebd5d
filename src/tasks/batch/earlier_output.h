// The part of a streamed output that an earlier ssirun has already written to
// this one's stdout. For a single command, a note in the run directory has the
// inode of that file and the offset at which the output begins.
#ifndef SSI_TASKS_BATCH_EARLIER_OUTPUT_H_
#define SSI_TASKS_BATCH_EARLIER_OUTPUT_H_

#include <cstdint>
#include <string>

#include "base/result.h"

namespace ssi::batch {

// Owner:  tasks::LiveOutput.
// Errors: without its note, a later ssirun assumes less.
class EarlierOutput {
 public:
  // For a single command. Call before it prints.
  static EarlierOutput OfCommand(std::string note);
  // For the lines of a task file, whose outputs are mixed and so cannot be
  // compared. Call before any of them prints.
  static EarlierOutput OfLines();

  // Whether the note names stdout, so that the task has printed to it before.
  [[nodiscard]] bool is_noted() const { return is_noted_; }
  // Whether the first `size` bytes of the output are where the user expects
  // them, or are not expected at all.
  [[nodiscard]] bool HasHead(std::uint64_t size) const { return size <= head_; }
  // Returns what stdout has of the output from `begin` to `end`, if it has any
  // of it. Only a comparison can tell.
  [[nodiscard]] Result<std::string> Read(std::uint64_t begin,
                                         std::uint64_t end) const;
  [[nodiscard]] std::uint64_t size() const { return size_; }

  // Call before the first byte of the output is written.
  void NoteBeginning() const;
  // Call when the attempt is over.
  void RemoveNote() const;

 private:
  std::string note_;
  bool is_noted_ = false;
  std::uint64_t offset_ = 0;  // in stdout
  std::uint64_t size_ = 0;
  std::uint64_t head_ = 0;
};

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_EARLIER_OUTPUT_H_
