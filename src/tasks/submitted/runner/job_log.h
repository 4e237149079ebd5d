// A job's logs, which are the runner's standard output and error.
#ifndef SSI_TASKS_SUBMITTED_RUNNER_JOB_LOG_H_
#define SSI_TASKS_SUBMITTED_RUNNER_JOB_LOG_H_

#include "tasks/submitted/runner/own_element.h"

namespace ssi::queue {

// Otherwise Slurm has opened them.
bool OpensOwnLogs(const OwnElement& own);
// Notes their paths at the first start. At a resume, removes Slurm's remarks on
// the requeue from their ends.
Status AdoptLogs(OwnElement& own);
// Call when the script has been saved and stopped.
void TellOfSave(OwnElement& own);
// For TaskRelay::Spec. It has the line on the save again, which AdoptLogs() has
// removed so as not to split a line of the job.
std::string ResumeNotice(OwnElement& own);
// At the job's end: the lines for which no resume has found a place.
void TellTheUntold(OwnElement& own);

void TellInLog(const std::string& text);
void TellOfNewJob(const std::string& id);

// Before the script begins, as sbatch does. But what a site's TaskProlog has
// just printed into a new log stays.
bool MustEmptyLogs(OwnElement& own);

}  // namespace ssi::queue

#endif  // SSI_TASKS_SUBMITTED_RUNNER_JOB_LOG_H_
