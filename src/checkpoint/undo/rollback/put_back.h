// Ends a job that a rollback has taken files from (log/displaced_files.h).
#ifndef SSI_CHECKPOINT_UNDO_ROLLBACK_PUT_BACK_H_
#define SSI_CHECKPOINT_UNDO_ROLLBACK_PUT_BACK_H_

#include <string>

#include "checkpoint/undo/log/displaced_files.h"

namespace ssi::undo {

// Puts back the files that the job has not made again, and clears the list.
// Fails, naming them and any missing lines, unless it has made all.
Status PutBackMissing(const std::string& store, DisplacedFiles& displaced);

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_ROLLBACK_PUT_BACK_H_
