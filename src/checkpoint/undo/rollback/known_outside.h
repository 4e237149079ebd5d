// Finds what a rollback would take back although the outside may know of it:
// the "output commit" problem. Reads the lines in question, and changes
// nothing.
#ifndef SSI_CHECKPOINT_UNDO_ROLLBACK_KNOWN_OUTSIDE_H_
#define SSI_CHECKPOINT_UNDO_ROLLBACK_KNOWN_OUTSIDE_H_

#include <set>
#include <string>
#include <vector>

#include "checkpoint/undo/rollback/plan.h"

namespace ssi::undo {

// Returns nothing unless the job has had an outside effect. It will go on
// writing the files that were `open` at the checkpoint.
std::vector<Displaced> FindKnownOutside(const Plan& plan,
                                        const std::set<std::string>& open);

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_ROLLBACK_KNOWN_OUTSIDE_H_
