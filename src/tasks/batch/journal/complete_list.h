// Completes the list of failed lines of a run that was killed, from its
// journal.
#ifndef SSI_TASKS_BATCH_JOURNAL_COMPLETE_LIST_H_
#define SSI_TASKS_BATCH_JOURNAL_COMPLETE_LIST_H_

#include <string>

#include "base/result.h"
#include "tasks/batch/journal/journal_file.h"

namespace ssi::batch {

// Rewrites `list` with the unfinished lines and the barriers between them. If
// the user has edited it, keeps its contents and only appends.
Status CompleteList(JournalFile& journal, const std::string& list);

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_JOURNAL_COMPLETE_LIST_H_
