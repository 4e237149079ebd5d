// Records where the job's appends go, so that a rollback can tell them from
// other programs' lines, and omits those that a shared log already has.
#ifndef SSI_CHECKPOINT_UNDO_RECORD_APPENDS_H_
#define SSI_CHECKPOINT_UNDO_RECORD_APPENDS_H_

#include "checkpoint/undo/record/recording.h"

namespace ssi::undo {

struct AccessedFile {
  FilePtr file;
  std::string access;
  FileInfo info;  // at present, though possibly cached
};

Handling BeforeAppend(Recording& recording, const AccessedFile& accessed,
                      const FileChange& write);

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_RECORD_APPENDS_H_
