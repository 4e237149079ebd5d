// Records the calls that create, link, remove or rename directory entries. The
// caller lets only one of them run at a time, so that the log has their true
// order.
#ifndef SSI_CHECKPOINT_UNDO_RECORD_NAME_CHANGES_H_
#define SSI_CHECKPOINT_UNDO_RECORD_NAME_CHANGES_H_

#include "checkpoint/undo/record/recording.h"

namespace ssi::undo {

Handling BeforeOpen(Recording& recording, const FileChange& change);
Handling BeforeCreate(Recording& recording, const FileChange& change);
Handling BeforeLink(Recording& recording, const FileChange& change);
Handling BeforeRemove(Recording& recording, const FileChange& change);
Handling BeforeRename(Recording& recording, const FileChange& change);

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_RECORD_NAME_CHANGES_H_
