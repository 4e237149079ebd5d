// Console output of `ssictl up` and `ssictl down`: permanent messages and, on a
// terminal, a progress line below them. Created by bin/ssictl_up.cc.
#ifndef SSI_NODE_UP_REPORT_H_
#define SSI_NODE_UP_REPORT_H_

#include <chrono>
#include <cstddef>
#include <string>

namespace ssi::up {

// Owner: the command.
class Report {
 public:
  // Refresh interval of the progress line.
  static constexpr std::chrono::milliseconds kShowEvery{200};

  // Set `shows_progress` if stderr is a terminal. Line() writes to `output`.
  explicit Report(bool shows_progress, int output = 1)
      : shows_progress_(shows_progress), output_(output) {}
  ~Report() { Progress(""); }
  Report(const Report&) = delete;
  Report& operator=(const Report&) = delete;
  Report(Report&&) = delete;
  Report& operator=(Report&&) = delete;

  void Line(const std::string& text);
  // Prints an error to stderr.
  void Failure(const std::string& text);
  // Announces, once, that `size` bytes of programs are being copied.
  void Copying(std::size_t size);
  // Warns, once, that the file system of `path` does not support locks.
  void NoLocks(const std::string& path);
  // Replaces the progress line. An empty `text` clears it.
  void Progress(const std::string& text);

 private:
  bool shows_progress_;
  int output_;
  bool told_copying_ = false;
  bool told_no_locks_ = false;
  std::string shown_;
};

}  // namespace ssi::up

#endif  // SSI_NODE_UP_REPORT_H_
