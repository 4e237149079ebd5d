// The elements of a job, and how far each is. A job without --array has one.
// Pure.
#ifndef SSI_TASKS_QUEUE_ELEMENTS_H_
#define SSI_TASKS_QUEUE_ELEMENTS_H_

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"

namespace ssi::queue {

struct JobArray {
  static constexpr std::size_t kMaxSize = 1'000'000;

  // Parses "1,4-20:2%3", or "" for no array.
  static Result<JobArray> Parse(const std::string& text);
  [[nodiscard]] std::optional<std::size_t> PositionOf(
      std::uint32_t index) const;

  std::vector<std::uint32_t> indexes = {0};  // sorted
  std::uint32_t step = 1;
  std::uint32_t limit = UINT32_MAX;  // of those that run at once
};

// "2000000007", or "2000000007_3" for one element.
struct JobName {
  static std::optional<JobName> Parse(const std::string& text);
  [[nodiscard]] std::string Text() const;

  std::uint32_t id = 0;
  std::optional<std::uint32_t> index{};
};

class Elements {
 public:
  enum class State : std::uint8_t {
    kWaiting,
    kTaken,
    kDone,
    kFailed,
    kCancelled
  };

  explicit Elements(JobArray array);

  [[nodiscard]] const JobArray& array() const { return array_; }
  [[nodiscard]] std::size_t size() const { return states_.size(); }
  [[nodiscard]] State StateOf(std::size_t position) const {
    return states_[position];
  }
  [[nodiscard]] std::uint32_t AttemptOf(std::size_t position) const {
    return attempts_[position];
  }
  [[nodiscard]] std::uint32_t Count(State state) const {
    return counts_.at(static_cast<std::size_t>(state));
  }
  [[nodiscard]] bool IsOver() const {
    return Count(State::kWaiting) + Count(State::kTaken) == 0;
  }
  // Returns size() if no element from there on waits.
  [[nodiscard]] std::size_t NextWaiting(std::size_t from) const;

  void Set(std::size_t position, State state, std::uint32_t attempt);

 private:
  JobArray array_;
  std::vector<State> states_;
  std::vector<std::uint32_t> attempts_;
  std::array<std::uint32_t, 5> counts_{};
};

}  // namespace ssi::queue

#endif  // SSI_TASKS_QUEUE_ELEMENTS_H_
