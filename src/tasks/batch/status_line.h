// Progress display of a batch on stderr: the live status line and the texts of
// the final summary. Used by Progress.
#ifndef SSI_TASKS_BATCH_STATUS_LINE_H_
#define SSI_TASKS_BATCH_STATUS_LINE_H_

#include <optional>
#include <string>

#include "base/clock.h"
#include "tasks/batch/queue.h"

namespace ssi::batch {

// "96 lines: 12 done, 4 running, 1 failed, ETA 1m12s", no longer than `width`.
std::string StatusText(const Counts& counts, std::optional<Nanos> left,
                       std::size_t width, std::size_t saved = 0);

// "ssirun: 12 done, 1 failed, 3 not run, in 2m05s".
std::string SummaryText(const Counts& counts, Nanos time);

// "; jobs.failed has the 4 lines"; empty where there are none.
std::string FailedFileText(const std::string& path, std::size_t lines);

// A status line at the bottom of a terminal, erased before other output.
class StatusLine {
 public:
  // kAlways also shows the status if stderr is not a terminal, one line per
  // change.
  enum class Shown { kNever, kOnTerminal, kAlways };
  explicit StatusLine(Shown shown);

  [[nodiscard]] bool shown() const { return shown_; }
  [[nodiscard]] bool terminal() const { return terminal_; }
  [[nodiscard]] std::size_t width() const;
  void Show(const std::string& text);
  // Erases the status line before other output to the terminal. `ends_line`
  // tells whether that output ends with a newline.
  void EraseLine(bool ends_line);
  // Prints a permanent line.
  void Say(const std::string& text);

 private:
  bool terminal_;
  bool shown_;
  std::string text_;  // currently displayed
  bool line_begun_ = false;
};

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_STATUS_LINE_H_
