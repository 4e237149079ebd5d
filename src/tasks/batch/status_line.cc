#include "tasks/batch/status_line.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <fmt/format.h>

#include "base/printable.h"
#include "base/text_format.h"
#include "base/unique_fd.h"

namespace ssi::batch {

namespace {

void WriteError(const std::string& text) {
  (void)WriteAll(2, text.data(), text.size());
}

std::string CancelledText(const Counts& counts) {
  return counts.cancelled == 0
             ? ""
             : fmt::format(", {} cancelled", counts.cancelled);
}

}  // namespace

std::string StatusText(const Counts& counts, std::optional<Nanos> left,
                       std::size_t width, std::size_t saved) {
  std::string text =
      fmt::format("{}{} line{}: {} done, {} running, {} failed", counts.all(),
                  counts.complete ? "" : "+", counts.all() == 1 ? "" : "s",
                  counts.done, counts.running, counts.failed);
  text += CancelledText(counts);
  if (saved > 0) {
    text += fmt::format(", {} saved", saved);
  }
  if (left) {
    text += ", ETA " + FormatDuration(*left);
  }
  return text.substr(0, width);
}

std::string SummaryText(const Counts& counts, Nanos time) {
  return fmt::format("ssirun: {} done, {} failed{}, {} not run, in {}",
                     counts.done, counts.failed, CancelledText(counts),
                     counts.not_run, FormatDuration(time));
}

std::string FailedFileText(const std::string& path, std::size_t lines) {
  return path.empty() || lines == 0
             ? ""
             : fmt::format("; {} lists the {} line{}", path, lines,
                           lines == 1 ? "" : "s");
}

StatusLine::StatusLine(Shown shown)
    : terminal_(::isatty(2) == 1),
      shown_(shown == Shown::kAlways ||
             (shown == Shown::kOnTerminal && terminal_)) {}

std::size_t StatusLine::width() const {
  winsize size{};
  bool known = terminal_ && ::ioctl(2, TIOCGWINSZ, &size) == 0;
  // Some terminals wrap when the last column is written.
  return known && size.ws_col > 1 ? size.ws_col - 1U : 79;
}

void StatusLine::Show(const std::string& text) {
  if (!shown_ || text == text_) {
    return;
  }
  if (terminal_) {
    // Overwrite from the first column and clear the rest of the line.
    WriteError((line_begun_ ? "\n" : "\r") + text + "\033[K");
    line_begun_ = false;
  } else {
    WriteError(text + "\n");
  }
  text_ = text;
}

void StatusLine::EraseLine(bool ends_line) {
  if (terminal_ && !text_.empty()) {
    WriteError("\r\033[K");
    text_.clear();
  }
  line_begun_ = !ends_line;
}

void StatusLine::Say(const std::string& text) {
  bool begun = terminal_ && line_begun_;
  EraseLine(true);
  WriteError((begun ? "\n" : "") + PrintableLines(text) + "\n");
}

}  // namespace ssi::batch
