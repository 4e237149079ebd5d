#ifndef SSI_FS_FILE_INQUIRY_H_
#define SSI_FS_FILE_INQUIRY_H_

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "fs/file_question.pb.h"
#include "fs/marks.h"

namespace ssi {

// What somebody needs under a name.
struct FileNeed {
  AskedFile::Need need = AskedFile::THERE;
  unsigned access = 0;  // R_OK, W_OK and X_OK of access(2)
  bool operator==(const FileNeed&) const = default;
  bool needs_same_kernel = false;  // which can be proved without a mark
  // Of a shared folder; passed on as they are.
  bool shows_late = false;
  bool read_only = false;
  bool is_static = false;
};

// Whether other nodes have files of this one under the same names:
//
//   Begin()              on the node that asks: question() goes to the others,
//   AnswerFileQuestion   there (answer_question.h),
//   FindUnseen()         on the node that asks, with each answer.
//
// Owner:      who asks. Until all have answered: what proves that file systems
//             are the same goes with this object.
// Threads:    one at a time; there may be others. All calls wait for disks and
//             file servers, but not longer than their limit.
// Errors:     kRetry where a file system does not answer.
class FileInquiry {
 public:
  // By path. What has gone meanwhile is not asked for.
  using Needs = std::map<std::string, FileNeed>;
  static Result<FileInquiry> Begin(const Needs& needs,
                                   std::chrono::milliseconds limit);

  [[nodiscard]] const FileQuestion& question() const { return question_; }

  struct Unseen {
    std::string path;
    SeenFile::State state{};
    bool operator==(const Unseen&) const = default;
  };
  // What the node that answers does not have as it is needed. kProtocol for
  // what is no answer to this question.
  [[nodiscard]] Result<std::vector<Unseen>> FindUnseen(
      const FileAnswer& answer, std::chrono::milliseconds limit) const;

 private:
  FileInquiry(FileQuestion question, Marks marks)
      : question_(std::move(question)), marks_(std::move(marks)) {}

  FileQuestion question_;
  Marks marks_;
};

}  // namespace ssi

#endif  // SSI_FS_FILE_INQUIRY_H_
