// What the undo log knows of a file that is a job's standard output or error.
// The rollback leaves it to the relay, which writes to such files too.
#ifndef SSI_CHECKPOINT_UNDO_LOG_OWN_OUTPUT_H_
#define SSI_CHECKPOINT_UNDO_LOG_OWN_OUTPUT_H_

#include <map>
#include <string>

#include "checkpoint/undo/log/extents.h"

namespace ssi::undo {

struct OwnOutput {
  // What the job has appended since the checkpoint, and is still in the file.
  Extents written;
  // A kill or a power failure has cost the last records, and others have
  // written too: some of the remaining bytes may be the job's.
  bool is_partial = false;
};

using OwnOutputs = std::map<std::string, OwnOutput>;  // by path

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_LOG_OWN_OUTPUT_H_
