// Decides whether the changes in a regular file are all the job's own.
#ifndef SSI_CHECKPOINT_UNDO_ROLLBACK_OWNERSHIP_H_
#define SSI_CHECKPOINT_UNDO_ROLLBACK_OWNERSHIP_H_

#include "checkpoint/undo/log/own_output.h"
#include "checkpoint/undo/rollback/survey.h"

namespace ssi::undo {

struct Ownership {
  enum class Kind : std::uint8_t {
    kOwn,
    kAppendedByOthers,  // and what the job has appended is intact
    kChangedByOthers,
  };
  Kind kind = Kind::kOwn;
  OwnOutput appended{};
};

// Whether the job has only appended to the file, so that it may be a shared
// log.
bool IsAppendOnly(const Node& node);

// Reads small parts of the file.
Ownership JudgeOwnership(const Node& node, const Sighting& now);

// Whether the file is as in `node.contents.version`, or as an interrupted
// rollback would have left it by restoring only its time.
bool HasLastVersion(const Node& node, const Sighting& now);

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_ROLLBACK_OWNERSHIP_H_
