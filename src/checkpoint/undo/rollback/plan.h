// Decides how to undo a History, and what prevents that. Changes nothing.
#ifndef SSI_CHECKPOINT_UNDO_ROLLBACK_PLAN_H_
#define SSI_CHECKPOINT_UNDO_ROLLBACK_PLAN_H_

#include <memory>

#include "checkpoint/manifest.pb.h"
#include "checkpoint/undo/log/own_output.h"
#include "checkpoint/undo/rollback/survey.h"

namespace ssi::undo {

struct Surroundings {
  std::string working_directory;
  std::set<std::string> streams;  // standard output and error
  std::set<std::string> copied;   // files of which the checkpoint has a copy
  std::set<std::string> mapped;   // shared and writable, at the checkpoint
  std::set<std::string> open;     // at the checkpoint
  // Whether another running program has it open for writing.
  std::function<bool(const std::string&)> is_in_use;
};

// For the user.
struct Finding {
  std::string path;
  std::string text;
};

struct Plan {
  enum class Action : std::uint8_t {
    kNames,  // at most its names and attributes need restoring
    kTruncate,
    kRewrite,
    kRecreate,
    kDiscard,
    kLeave,
  };
  [[nodiscard]] Action ActionOf(const Node& node) const {
    return actions.at(node.id);
  }
  // Whether the entry must lose what it names now; or must get its original
  // back.
  [[nodiscard]] bool MustVacate(const Sighting& now) const;
  [[nodiscard]] bool MustRefill(const Entry& entry) const;

  std::unique_ptr<History> history;
  Survey survey;
  std::vector<Action> actions;  // by Node::id

  std::vector<Finding> changes;            // that will be undone
  std::vector<Finding> attribute_changes;  // likewise
  std::vector<Finding> conflicts;  // other programs have changed these too
  std::vector<Finding> losses;     // these cannot be restored
  std::vector<Finding> warnings;
  // Paths that must not be restored from the checkpoint's copies either.
  std::set<std::string> shared;
  std::set<std::string>
      companions;  // `conflicts`, and the files that stay with them
  // Changed by the job, and restored from the checkpoint's own copies.
  std::map<std::string, const Node*> left_to_checkpoint;
  OwnOutputs own_outputs;
  std::map<std::string, Extents>
      repeats;  // in shared logs other than `streams`
};

Result<Plan> MakePlan(std::unique_ptr<History> history,
                      const Surroundings& around);

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_ROLLBACK_PLAN_H_
