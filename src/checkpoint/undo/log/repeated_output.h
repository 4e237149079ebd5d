// Omits the output that a restarted job repeats in a shared log, which cannot
// be truncated. Only bytes that were recorded as the job's own are matched,
// each at most once. Used by the recorder and the relay.
#ifndef SSI_CHECKPOINT_UNDO_LOG_REPEATED_OUTPUT_H_
#define SSI_CHECKPOINT_UNDO_LOG_REPEATED_OUTPUT_H_

#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "checkpoint/undo/log/extents.h"
#include "process/filtered_append.h"

namespace ssi::undo {

// Matches whole lines, in any order within a window, since several processes
// may write them. Does no I/O itself.
class RepeatedOutput {
 public:
  // Returns those bytes of the log, or fewer if it cannot.
  using Reader = std::function<std::string(const Extent&)>;

  // `own` is what the job wrote between its checkpoint and its end.
  RepeatedOutput(const Extents& own, Reader read)
      : own_(own.begin(), own.end()), read_(std::move(read)) {}

  // Returns what must be written in place of `output`. That includes the
  // omitted start of a line whose end turns out to be new.
  std::string Filter(std::string_view output);
  // Also tells where the log has the omitted data.
  FilteredAppend FilterAppend(std::string_view output);

  // Whether Filter() will never omit anything again.
  [[nodiscard]] bool done() const { return own_.empty(); }
  // What the job has not repeated yet.
  [[nodiscard]] Extents Remaining() const;

 private:
  std::string FilterLine(std::string_view part);
  void SlideWindow();
  [[nodiscard]] std::optional<std::size_t> Find(const std::string& line) const;

  std::deque<Extent> own_;
  Reader read_;
  std::string window_;             // the first bytes of `own_`
  std::size_t last_match_ = 0;     // in `window_`
  std::string omitted_;            // of the current line
  std::uint64_t omitted_end_ = 0;  // in the log
  bool is_all_read_ = false;
  bool is_new_line_ = false;  // the start of the current line was written
  int misses_ = 0;            // new lines in a row
};

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_LOG_REPEATED_OUTPUT_H_
