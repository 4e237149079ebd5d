// What a job needs by name on the node to which it moves as a whole: there it
// has that node's files.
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
#include "fs/file_inquiry.h"

namespace ssi::checkpoint {

// Asks a node, before the job stops:
//
//   NeededFiles::Ask       at the source; question() goes to the target,
//   AnswerFileQuestion     there (fs/answer_question.h), in the namespaces in
//                          which the job will live, or where those are made,
//   Compare                at the source, with the answer.
//
// What travels with a job is not asked for: pipes, terminals, memory, files
// without a name, /proc, and its temporary folder. Of a working
// folder in which the user may not write it is enough that there is one, and so
// it is of the top folder.
//
// Owner:   who moves the job; until the target has answered.
// Threads: one at a time, beside the loop: all calls wait for disks.
class NeededFiles {
 public:
  // `left_out`: folders that travel with the job.
  static Result<NeededFiles> Ask(std::span<const HostPid> processes,
                                 const std::vector<std::string>& left_out,
                                 std::chrono::milliseconds limit);

  [[nodiscard]] const FileQuestion& question() const {
    return inquiry_.question();
  }

  struct Comparison {
    // Why the job cannot move there, a line each for its user.
    std::vector<std::string> obstacles;
    // Programs, libraries and small data that are mapped, and that the target
    // does not have or has others of: they can be carried along.
    std::vector<std::string> other_programs;
    // Standard streams that it does not see: they stay open where they are.
    std::vector<std::string> relayed;
  };
  // `node`: that has answered.
  [[nodiscard]] Result<Comparison> Compare(
      const FileAnswer& answer, const std::string& node,
      std::chrono::milliseconds limit) const;

  // One path of a job.
  struct Use {
    HostPid pid{};  // the first that needs it so much
    std::string program;
    FileNeed need;
    bool only_mapped = false;
    bool only_stream = false;  // the user's own descriptor
  };
  using Uses = std::map<std::string, Use>;

 private:
  NeededFiles(Uses uses, FileInquiry inquiry)
      : uses_(std::move(uses)), inquiry_(std::move(inquiry)) {}

  Uses uses_;
  FileInquiry inquiry_;
};

// The decisions in it. Pure.
//
// Nothing for what needs no name. `fdinfo`: as /proc/PID/fdinfo/FD has it.
std::optional<FileNeed> NeedOf(const OpenFile& file, std::string_view fdinfo);
std::optional<FileNeed> NeedOf(const Vma& area);
// The stronger need of two, with what both are allowed to do.
void Add(const std::string& path, const NeededFiles::Use& use,
         NeededFiles::Uses& uses);
// "n2 does not see /tmp/x (process 17, cc1plus): only files that all nodes see
// can be open".
std::string Describe(const FileInquiry::Unseen& unseen,
                     const NeededFiles::Use& use, const std::string& node);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_NEEDED_FILES_H_
