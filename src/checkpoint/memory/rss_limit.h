// Finds out whether Slurm limits this job's memory by adding up the RSS of its
// processes. A fork snapshot then counts in full, although it shares its pages
// with the job, and Slurm would kill the job for it.
#ifndef SSI_CHECKPOINT_MEMORY_RSS_LIMIT_H_
#define SSI_CHECKPOINT_MEMORY_RSS_LIMIT_H_

#include <string>

namespace ssi::checkpoint {

// Reads a slurm.conf(5) and the files that it includes.
bool LimitsSummedRss(const std::string& slurm_conf);

// Applies that to this process's Slurm job, if it is in one.
bool IsSummedRssLimited();

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_MEMORY_RSS_LIMIT_H_
