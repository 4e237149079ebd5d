// Finds out which of the caller's directories a node shares, and which lines
// can run there.
//
// A node must share the working directory and the run directory. If it has
// another $HOME or lacks a directory of $PATH, it gets no line that names them,
// and the user is warned: what a program opens by itself cannot be known.
#ifndef SSI_TASKS_HOME_SHARING_H_
#define SSI_TASKS_HOME_SHARING_H_

#include <memory>
#include <string>
#include <vector>

#include "fs/shared/file_inquiry.h"

namespace ssi::tasks {

// The caller's directories.
struct CallerPaths {
  static Result<CallerPaths> Read();

  std::string working_directory;
  std::string home;
  std::string tmpdir;                 // if other nodes may share it
  std::vector<std::string> programs;  // the absolute entries of $PATH
};

// Marker files exist for as long as this object does.
class SharingCheck {
 public:
  struct Verdict {
    std::vector<std::string> lacking;
    bool has_tmpdir = false;
  };

  static Result<std::shared_ptr<SharingCheck>> Begin(
      const CallerPaths& caller, const std::string& run_directory);
  SharingCheck(FileInquiry inquiry, std::vector<std::string> required,
               std::string tmpdir)
      : inquiry_(std::move(inquiry)),
        required_(std::move(required)),
        tmpdir_(std::move(tmpdir)) {}

  [[nodiscard]] std::string Question() const {
    return inquiry_.question().SerializeAsString();
  }
  // Fails if the node lacks a directory that it needs.
  [[nodiscard]] Result<Verdict> Judge(const std::string& answer) const;

 private:
  FileInquiry inquiry_;
  std::vector<std::string> required_;
  std::string tmpdir_;
};

// Returns a path or program that `line` names within `unshared`, or "".
std::string UnsharedPathOf(const std::string& line, const CallerPaths& caller,
                           const std::vector<std::string>& unshared);

// Returns how the lack of `directory` can change a result without an error, or
// "" if it cannot.
std::string RiskOfLacking(const std::string& directory,
                          const CallerPaths& caller);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOME_SHARING_H_
