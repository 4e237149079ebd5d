// Begins a segment with the files that the stopped job can write to already.
#ifndef SSI_CHECKPOINT_UNDO_RECORD_OPEN_FILES_H_
#define SSI_CHECKPOINT_UNDO_RECORD_OPEN_FILES_H_

#include "checkpoint/manifest.pb.h"
#include "checkpoint/undo/record/recording.h"

namespace ssi::undo {

// `manifest` describes the job, and `directory` has its copies of files.
// `previous` is the segment before, if this process has written it. Returns the
// traps that `process` needs.
Result<WatchedFds> RecordOpenFiles(Recording& recording,
                                   const Recording* previous, HostPid process,
                                   const checkpoint::Manifest& manifest,
                                   const std::string& directory);

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_RECORD_OPEN_FILES_H_
