#ifndef SSI_JOB_STATS_H_
#define SSI_JOB_STATS_H_

#include <sys/types.h>

#include <string>
#include <vector>

#include "base/result.h"
#include "deputy/deputy.h"
#include "proto/control.pb.h"

namespace ssi {

// What `ssirun --stats` and `ssictl ps` say of one process: of one that never
// moved, and of one that may have. Without `at_home`, the CPU time that it has
// used there, it must not be reaped yet.
void DescribeAtHome(pid_t pid, const std::string& command,
                    const std::string& home, wire::ProcessStats& stats);
void DescribeMoved(const Deputy& deputy, const std::string& home,
                   wire::ProcessStats& stats);
void DescribeMoved(const Deputy& deputy, const std::string& home,
                   const CpuTime& at_home, wire::ProcessStats& stats);

// Its line in `ssictl ps`, as far as /proc knows it.
wire::ProcessStatus StatusAtHome(pid_t pid, const std::string& home);

void AddHistory(const History& history, wire::WhyResponse& why);

wire::HopStats StatsOf(const Hop& hop);

// A command line as people read it.
std::string Joined(const std::vector<std::string>& words);

// As JSON, with every field, also those that are 0.
Status WriteStats(const wire::JobStats& stats, int fd);

}  // namespace ssi

#endif  // SSI_JOB_STATS_H_
