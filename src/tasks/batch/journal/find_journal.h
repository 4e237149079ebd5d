// Decides which journal a run continues, or creates one. A run of `jobs.failed`
// continues the journal of `jobs`, so that both know what the other has done.
#ifndef SSI_TASKS_BATCH_JOURNAL_FIND_JOURNAL_H_
#define SSI_TASKS_BATCH_JOURNAL_FIND_JOURNAL_H_

#include <functional>
#include <memory>
#include <string>

#include "base/result.h"
#include "tasks/batch/journal/history.h"
#include "tasks/batch/journal/journal_file.h"
#include "tasks/batch/journal/journal_leases.h"

namespace ssi::batch {

using Warn = std::function<void(const std::string&)>;

struct FoundJournal {
  std::unique_ptr<JournalFile> file;  // locked; null if there is none
  History history;
};

// Returns the path of the journal that belongs to a list of failed lines.
std::string JournalPathFor(const std::string& list);
// Returns the name of `list` in the records of `journal`. It is relative, so
// that the directory can be moved.
std::string ListName(const JournalFile& journal, const std::string& list);
std::string BootOfJournal();
Status Replay(JournalFile& file, History& history);
// Returns the recorded run directory, or "" if it is gone.
std::string LiveRunDirectory(const History& history);

// Acquires the lease of the journal of `list`. If that is a link and the run
// `continues` it, also the lease of its target.
Status LeaseJournalOf(const std::string& list, bool continues,
                      JournalLeases& leases);
// Returns the journal of the run that wrote `task_file` as its failed lines.
Result<FoundJournal> FindSourceJournal(const std::string& task_file,
                                       const Warn& warn);
// Returns the journal for a run that has locked the regular file `list`.
Result<FoundJournal> JournalForList(const std::string& list, bool resume,
                                    FoundJournal source, const Warn& warn);
// Returns a journal in the state directory, if one can be made. A new one has
// no lease yet.
Result<FoundJournal> JournalForCommand(const std::string& line, bool resume,
                                       JournalLeases& leases);

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_JOURNAL_FIND_JOURNAL_H_
