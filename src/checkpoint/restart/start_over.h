// Prepares a task's files for a start from its beginning: from checkpoint zero,
// or because it can never resume. Used by the task's relay.
#ifndef SSI_CHECKPOINT_RESTART_START_OVER_H_
#define SSI_CHECKPOINT_RESTART_START_OVER_H_

#include <string>

#include "checkpoint/checkpoint_options.h"
#include "checkpoint/files/other_writers.h"
#include "checkpoint/restart/restarted_streams.h"
#include "checkpoint/restart/verdict.h"

namespace ssi {

// Rolls the files back to checkpoint zero. Returns what the undo log needs in
// order to go on from there. Other jobs may have emptied the task's `logs`, as
// it is about to do itself; those stay as they are.
Planned<ResumedUndoLog> RollBackToZero(const std::string& directory,
                                       ChangedFiles changed,
                                       const std::vector<std::string>& logs,
                                       const checkpoint::OtherWriters& others,
                                       const NoticePrinter& say);

// Likewise, for a task that will not run again. Fails, with the reason, and
// changes nothing, if the outside may know of its files.
Status UndoUnlessSeen(const std::string& directory,
                      const std::vector<std::string>& logs,
                      const checkpoint::OtherWriters& others,
                      const NoticePrinter& say);

// Puts the task's files back if that is needed. Fails, with the reason, if a
// second run could meet changes of the first.
Status PrepareToStartOver(const std::string& directory,
                          const checkpoint::OtherWriters& others,
                          const NoticePrinter& say);

}  // namespace ssi

#endif  // SSI_CHECKPOINT_RESTART_START_OVER_H_
