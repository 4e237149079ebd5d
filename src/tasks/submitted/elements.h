// The elements of a job, and how far each is. A job without --array has one.
// Pure.
#ifndef SSI_TASKS_SUBMITTED_ELEMENTS_H_
#define SSI_TASKS_SUBMITTED_ELEMENTS_H_

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "tasks/accounting/states.h"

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

// Says that a number is a job's id, and no pid. Slurm refuses an id with it.
inline constexpr std::string_view kJobPrefix = "job:";

// "12", or "12_3" for one element.
struct JobName {
  static std::optional<JobName> Parse(const std::string& text);
  [[nodiscard]] std::string Text() const;

  std::uint32_t id = 0;
  std::optional<std::uint32_t> index{};
};

// Whether ssi has made this id up, so that Slurm does not know it.
bool IsOwnId(std::uint32_t id);

class Elements {
 public:
  using State = accounting::TaskState;

  explicit Elements(JobArray array);

  [[nodiscard]] const JobArray& array() const { return array_; }
  [[nodiscard]] std::size_t size() const { return states_.size(); }
  [[nodiscard]] State StateOf(std::size_t position) const {
    return states_[position];
  }
  [[nodiscard]] std::uint32_t Count(State state) const {
    return counts_.at(static_cast<std::size_t>(state));
  }
  [[nodiscard]] bool IsOver() const {
    return Count(State::kWaiting) + Count(State::kRunning) +
               Count(State::kSaved) ==
           0;
  }

  void Set(std::size_t position, State state);

 private:
  JobArray array_;
  std::vector<State> states_;
  std::array<std::uint32_t, States<accounting::Task>::kNames.size()> counts_{};
};

}  // namespace ssi::queue

#endif  // SSI_TASKS_SUBMITTED_ELEMENTS_H_
