// Requester side of the check whether another node sees this node's files under
// the same paths. Identity is proved by marker files (marker_files.h), and
// equal contents by SHA-256. Used for shared directories and for the files that
// a whole job needs (checkpoint/files/needed_files.h).
#ifndef SSI_FS_SHARED_FILE_INQUIRY_H_
#define SSI_FS_SHARED_FILE_INQUIRY_H_

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "fs/shared/file_question.pb.h"
#include "fs/shared/marker_files.h"

namespace ssi {

// The requirements for the file at one path.
struct FileNeed {
  AskedFile::Need need = AskedFile::THERE;
  unsigned access = 0;  // R_OK, W_OK and X_OK of access(2)
  bool operator==(const FileNeed&) const = default;
  bool needs_same_kernel = false;  // can be proved without a marker file
  // Properties of a shared directory, passed on unchanged.
  bool shows_late = false;
  bool read_only = false;
  bool is_static = false;
};

// An inquiry has three steps:
//
//   Begin()              on the requester, which sends question() to others;
//   AnswerFileQuestion   on each of those nodes (answer_question.h);
//   FindUnseen()         on the requester, for each answer.
//
// Owner:      the requester, until all nodes have answered: the marker files
//             are removed with this object.
// Threads:    one at a time; the process may have others. All calls block on
//             disks and file servers, but no longer than their limit.
// Errors:     kRetry if a file system does not respond.
class FileInquiry {
 public:
  // By path. Files that no longer exist are left out of the query.
  using Needs = std::map<std::string, FileNeed>;
  static Result<FileInquiry> Begin(const Needs& needs,
                                   std::chrono::milliseconds limit);

  [[nodiscard]] const FileQuestion& question() const { return question_; }

  void AddMountPoint(const std::string& path) {
    question_.set_mount_point(path);
  }

  struct Unseen {
    std::string path;
    SeenFile::State state{};
    bool operator==(const Unseen&) const = default;
  };
  // Returns the files whose requirements the answering node does not meet.
  // Fails with kProtocol if `answer` does not fit this query.
  [[nodiscard]] Result<std::vector<Unseen>> FindUnseen(
      const FileAnswer& answer, std::chrono::milliseconds limit) const;

 private:
  FileInquiry(FileQuestion question, MarkerFiles marks)
      : question_(std::move(question)), marks_(std::move(marks)) {}

  FileQuestion question_;
  MarkerFiles marks_;
};

}  // namespace ssi

#endif  // SSI_FS_SHARED_FILE_INQUIRY_H_
