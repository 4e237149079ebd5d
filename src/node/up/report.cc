#include "node/up/report.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "base/files.h"
#include "base/printable.h"
#include "base/unique_fd.h"

namespace ssi::up {

namespace {

void WriteTo(int fd, const std::string& text) {
  (void)WriteAll(fd, text.data(), text.size());
}

}  // namespace

void Report::Line(const std::string& text) {
  Progress("");
  WriteTo(output_, PrintableLines(text) + "\n");
}

void Report::Failure(const std::string& text) {
  Progress("");
  WriteTo(STDERR_FILENO, "ssictl: " + PrintableLines(text) + "\n");
}

void Report::Copying(std::size_t size) {
  if (!std::exchange(told_copying_, true)) {
    Line("copying the programs to hosts that lack them: " + FormatSize(size) +
         " each");
  }
}

void Report::NoLocks(const std::string& path) {
  if (!std::exchange(told_no_locks_, true)) {
    Failure("the file system of " + path +
            " does not support locks: run one ssictl up or down at a time");
  }
}

void Report::Progress(const std::string& text) {
  if (!shows_progress_ || text == shown_) {
    return;
  }
  // Truncate, because a line that wraps could not be erased.
  winsize size{};
  std::size_t width =
      ::ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 1
          ? size.ws_col - 1U
          : 79U;
  WriteTo(STDERR_FILENO,
          "\r\033[K" + text.substr(0, std::min(width, text.size())));
  shown_ = text;
}

}  // namespace ssi::up
