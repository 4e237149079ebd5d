#ifndef SSI_UP_REPORT_H_
#define SSI_UP_REPORT_H_

#include <chrono>
#include <cstddef>
#include <string>

namespace ssi::up {

// What is told to the user while a cluster is made or ended: lines that stay,
// and below them, on a terminal, how far it is.
//
// Owner: the command.
class Report {
 public:
  // How often progress is worth a look.
  static constexpr std::chrono::milliseconds kShowEvery{200};

  // `shows_progress`: standard error is a terminal.
  explicit Report(bool shows_progress) : shows_progress_(shows_progress) {}
  ~Report() { Progress(""); }
  Report(const Report&) = delete;
  Report& operator=(const Report&) = delete;
  Report(Report&&) = delete;
  Report& operator=(Report&&) = delete;

  // On standard output.
  void Line(const std::string& text);
  // On standard error: what has not worked.
  void Failure(const std::string& text);
  // That the programs are copied now, of so many bytes; only the first time.
  void Copying(std::size_t size);
  // That the file system of `path` has no locks; only the first time.
  void NoLocks(const std::string& path);
  // In place of the last one; empty: nothing is shown.
  void Progress(const std::string& text);

 private:
  bool shows_progress_;
  bool told_copying_ = false;
  bool told_no_locks_ = false;
  std::string shown_;
};

}  // namespace ssi::up

#endif  // SSI_UP_REPORT_H_
