// Checks what the undo log has saved of a file, and compares the file with it.
#ifndef SSI_CHECKPOINT_UNDO_ROLLBACK_SAVED_STATE_H_
#define SSI_CHECKPOINT_UNDO_ROLLBACK_SAVED_STATE_H_

#include "checkpoint/undo/rollback/survey.h"

namespace ssi::undo {

// Whether the old contents that a rollback leaves in place are unchanged.
bool HasIntactRemains(const Node& node, const Sighting& now);

// Returns "" if the old contents can be restored, with the file's remains or
// without.
std::string WhyUnrestorable(const Node& node, bool has_remains);

bool HasOtherAttributes(const Node& node, const Sighting& now);

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_ROLLBACK_SAVED_STATE_H_
