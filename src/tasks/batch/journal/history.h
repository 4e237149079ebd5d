// Replays the records of a journal (docs/reference/stored-files.md), and
// matches the lines of a task file with the recorded ones. No I/O.
#ifndef SSI_TASKS_BATCH_JOURNAL_HISTORY_H_
#define SSI_TASKS_BATCH_JOURNAL_HISTORY_H_

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tasks/batch/checkpoint_states.h"
#include "tasks/batch/task_syntax.h"
#include "tasks/batch/text_store.h"

namespace ssi::batch {

class History {
 public:
  struct Line {
    std::uint64_t hash = 0;
    std::uint32_t attempts = 0;
    std::uint32_t done_in = 0;  // the number of the run; 0: not done
  };
  // The last run that wrote the list of failed lines which is now being run.
  struct SourceRun {
    struct Step {
      std::uint32_t id = 0;  // 0 for a barrier
      Barrier barrier = Barrier::kNone;
    };
    std::uint32_t number = 0;  // 0: there is none
    bool read_all = false;     // of its input
    bool listed_all = false;   // of its unfinished lines
    std::deque<Step> steps;
  };
  // A result whose output and job log row may not have reached the disk.
  struct Unsynced {
    std::uint64_t number = 0;
    std::uint32_t id = 0;
    bool printed = false;  // done, with output to a file
    std::string row;
  };

  History() = default;
  // If `texts` is set, it receives the text of each line, at index id - 1.
  explicit History(std::string source_list, TextStore* texts = nullptr)
      : source_list_(std::move(source_list)), texts_(texts) {}

  // Returns false if the record is invalid.
  bool Apply(std::string_view record);
  // After a reboot, forgets the results whose output may be lost.
  void OnBoot(std::string_view boot_id);
  // Returns the id of a recorded line with this text, each id only once.
  std::optional<std::uint32_t> Match(std::string_view text);

  [[nodiscard]] const Line& line(std::uint32_t id) const {
    return lines_.at(id - 1);
  }
  // True if its last run ended in a failure, which put it on that run's list.
  [[nodiscard]] bool failed(std::uint32_t id) const {
    return failed_.at(id - 1);
  }
  // The run that began the work in the checkpoints of a saved line.
  [[nodiscard]] std::uint32_t saved_in(std::uint32_t id) const {
    return saved_in_.at(id);
  }
  [[nodiscard]] std::size_t lines() const { return lines_.size(); }
  [[nodiscard]] std::uint32_t runs() const { return runs_; }
  [[nodiscard]] std::uint64_t results() const { return results_; }
  [[nodiscard]] const SourceRun& source() const { return source_; }
  [[nodiscard]] const std::deque<Unsynced>& unsynced() const {
    return unsynced_;
  }
  [[nodiscard]] const std::string& run_directory() const {
    return run_directory_;
  }
  [[nodiscard]] const CheckpointStates& checkpoints() const {
    return checkpoints_;
  }

 private:
  bool ApplyToLine(std::string_view kind, std::string_view rest);
  bool ApplyToCheckpoints(std::string_view fields);
  void AddStep(SourceRun::Step step);
  void SortByText();

  std::string source_list_;
  TextStore* texts_ = nullptr;
  std::deque<Line> lines_;
  std::vector<bool> failed_;
  std::uint32_t runs_ = 0;
  std::uint64_t results_ = 0;
  SourceRun source_;
  std::deque<Unsynced> unsynced_;
  std::string boot_id_;
  std::string run_directory_;
  CheckpointStates checkpoints_;
  std::map<std::uint32_t, std::uint32_t> saved_in_;  // by id
  std::vector<std::uint32_t> by_text_;               // indexes of lines_
  std::vector<bool> matched_;
};

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_JOURNAL_HISTORY_H_
