// Lists, from /proc, the paths that a job has open or mapped, and checks that a
// target node sees the same files. Called by job_departure.cc: after a
// whole-job migration the job uses the target's file system.
#ifndef SSI_CHECKPOINT_FILES_NEEDED_FILES_H_
#define SSI_CHECKPOINT_FILES_NEEDED_FILES_H_

#include <chrono>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/processes/process_facts.h"
#include "fs/shared/file_inquiry.h"
#include "process/procfs/fd_info.h"

namespace ssi::checkpoint {

// Queries the target node before the job stops:
//
//   NeededFiles::Ask    on the source; question() is sent to the target
//   AnswerFileQuestion  on the target (fs/shared/answer_question.h), in the
//                       job's future namespaces or those they are created from
//   Compare             on the source, with the answer
//
// State that migrates with the job is not queried: pipes, terminals, memory,
// deleted files, /proc and its temporary directory. The root directory, and a
// working directory that the user cannot write to, only need to exist.
//
// Owner:   the migration's source, until the target has answered.
// Threads: one worker thread at a time; all calls block on disk I/O.
class NeededFiles {
 public:
  // `left_out` lists the directories that migrate with the job.
  static Result<NeededFiles> Ask(std::span<const HostPid> processes,
                                 const std::vector<std::string>& left_out,
                                 std::chrono::milliseconds limit);

  [[nodiscard]] const FileQuestion& question() const {
    return inquiry_.question();
  }

  struct Comparison {
    // User-readable reasons why the job cannot migrate there.
    std::vector<std::string> obstacles;
    // Mapped executables, libraries and small data files that are missing or
    // different on the target. They can be sent with the job.
    std::vector<std::string> other_programs;
    // Standard streams that the target does not see; they stay open here.
    std::vector<std::string> relayed;
  };
  // `node` is the node that sent `answer`.
  [[nodiscard]] Result<Comparison> Compare(
      const FileAnswer& answer, const std::string& node,
      std::chrono::milliseconds limit) const;

  // How the job uses one path.
  struct Use {
    HostPid pid{};  // the first process with the strongest need
    std::string program;
    FileNeed need;
    bool only_mapped = false;
    bool only_stream = false;  // only as an inherited standard stream
  };
  using Uses = std::map<std::string, Use>;

 private:
  NeededFiles(Uses uses, FileInquiry inquiry)
      : uses_(std::move(uses)), inquiry_(std::move(inquiry)) {}

  Uses uses_;
  FileInquiry inquiry_;
};

// The functions below are the pure decision logic of NeededFiles.
//
// Returns nullopt if the file needs no path.
std::optional<FileNeed> NeedOf(const OpenFile& file, const FdInfo& info);
std::optional<FileNeed> NeedOf(const Vma& area);
// Merges `use` into `uses`, keeping the stronger need and both access modes.
void Add(const std::string& path, const NeededFiles::Use& use,
         NeededFiles::Uses& uses);
// "n2 does not see /tmp/x (process 17, cc1plus): only files that all nodes see
// can be open".
std::string Describe(const FileInquiry::Unseen& unseen,
                     const NeededFiles::Use& use, const std::string& node);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_NEEDED_FILES_H_
