// Finds the scratch directories that a site has made for a worker's job, and
// removes with it, and chooses the private ones that a task gets in their
// place.
#ifndef SSI_TASKS_JOB_SITE_SCRATCH_H_
#define SSI_TASKS_JOB_SITE_SCRATCH_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/environment.h"

namespace ssi::tasks {

struct SiteScratch {
  std::map<std::string, std::string> by_variable;
  std::set<std::string> by_job_id;  // scripts spell these out, as /lscratch/ID
};

struct WorkerJob {
  std::string id;               // only the number
  std::int64_t started_at = 0;  // ns since the epoch
  Environment site;             // see SiteVariables()
};

// Looks at the site's variables, and in the usual places.
SiteScratch FindSiteScratch(const WorkerJob& worker, const std::string& user);
// Adds the site's directories among `paths` and their ancestors.
void AddSpelledOutScratch(const WorkerJob& worker,
                          const std::set<std::string>& paths,
                          SiteScratch& scratch);

// Returns where `paths` lead to a name with a task's `id` on one of the node's
// own disks, as in `mkdir /scratch/$USER/$SLURM_JOB_ID`.
std::vector<std::string> LocalPathsWithId(const std::set<std::string>& paths,
                                          const std::string& id);

// Returns the best of them for a task's private files, or "".
std::string ChooseStorage(const SiteScratch& scratch);

// The path under which task `id` has its own version of `path`. Pure.
std::string PrivateScratchPath(const SiteScratch& scratch,
                               const std::string& path, const WorkerJob& worker,
                               const std::string& id);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_JOB_SITE_SCRATCH_H_
