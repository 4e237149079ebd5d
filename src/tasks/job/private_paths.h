// Chooses the directories that a saved task has to itself, and those that it
// shares with its node. Used by JobBuilder and by the runner of a submitted
// job.
#ifndef SSI_TASKS_JOB_PRIVATE_PATHS_H_
#define SSI_TASKS_JOB_PRIVATE_PATHS_H_

#include <string>
#include <vector>

#include "tasks/job/site_scratch.h"
#include "tasks/job/task_environment.h"
#include "tasks/relay/task_relay.h"

namespace ssi::tasks {

// Returns those that a private /tmp must not hide: the home directory, those of
// PATH, and that of the control socket.
std::vector<std::string> RealDirectoriesFor(const Environment& caller);

// Adds the site's directories that `script` names by the job's id.
SiteScratch WithSpelledOut(SiteScratch scratch, const WorkerJob& worker,
                           const Environment& caller, const JobScript& script);
void MakeScratchPrivate(const SiteScratch& scratch, const WorkerJob& worker,
                        TaskJob& job, TaskRelay::Spec& spec);

// These need the environment in `spec`.
std::vector<std::string> OwnPathsOf(const TaskJob& job, bool has_run,
                                    const TaskRelay::Spec& spec);
Status ServeContainers(const JobScript& script, TaskRelay::Spec& spec);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_JOB_PRIVATE_PATHS_H_
