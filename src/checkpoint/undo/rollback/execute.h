// Carries out a Plan. The rollback records its progress in a segment of its
// own, so that it can be interrupted at any point and planned again.
#ifndef SSI_CHECKPOINT_UNDO_ROLLBACK_EXECUTE_H_
#define SSI_CHECKPOINT_UNDO_ROLLBACK_EXECUTE_H_

#include "checkpoint/files/rollback_backup.h"
#include "checkpoint/undo/rollback/plan.h"

namespace ssi::undo {

// `first` is the checkpoint's segment. What is displaced goes to `backup`. All
// changes are on disk when it returns, and the caller then retires the log.
Status Execute(const Plan& plan, const Segments& segments, unsigned first,
               checkpoint::RollbackBackup& backup);

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_ROLLBACK_EXECUTE_H_
