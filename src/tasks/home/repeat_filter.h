// Removes from a streamed output what a task prints a second time, after it has
// started again or gone back to a checkpoint. Pure.
#ifndef SSI_TASKS_HOME_REPEAT_FILTER_H_
#define SSI_TASKS_HOME_REPEAT_FILTER_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace ssi::tasks {

class RepeatFilter {
 public:
  struct Step {
    // Bytes that were printed before and that this start has not repeated.
    std::uint64_t retracted = 0;
    std::string data;  // to print
    // Bytes before `data` that went to an earlier ssirun.
    std::uint64_t missed = 0;
  };

  // At least the last `history` bytes are compared with their repetition.
  explicit RepeatFilter(std::size_t history) : history_limit_(history) {}

  // The task starts again, and its next byte may be any that it has printed.
  void Restart() { position_.reset(); }
  // Its checkpoint had `offset` bytes. Only the first news of a start counts.
  void ResumeAt(std::uint64_t offset);

  // An earlier ssirun has printed `data` at `offset`, which is not before
  // printed().
  void AddPrinted(std::uint64_t offset, std::string_view data);

  Step Add(std::uint64_t offset, std::string_view data);
  // The task has exited. Returns the number of bytes to retract.
  std::uint64_t End();

  // Where the current start has got to; nullopt before it is known.
  [[nodiscard]] std::optional<std::uint64_t> position() const {
    return position_;
  }
  [[nodiscard]] std::uint64_t printed() const { return printed_; }

 private:
  std::uint64_t RetractTo(std::uint64_t offset);

  std::size_t history_limit_;
  std::string history_;  // ends at printed_
  std::uint64_t printed_ = 0;
  std::optional<std::uint64_t> position_;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOME_REPEAT_FILTER_H_
