// Builds the per-process status and statistics messages for `ssirun --stats`
// and `ssictl ps` from /proc and the deputy's counters. Used by the home
// supervisor and, for adopted processes, by the daemon.
#ifndef SSI_JOB_STATS_H_
#define SSI_JOB_STATS_H_

#include <sys/types.h>

#include <string>
#include <vector>

#include "base/result.h"
#include "deputy/deputy.h"
#include "proto/control.pb.h"

namespace ssi {

// Fills `stats` for a process without or with a deputy. The process must not
// have been reaped yet, unless `at_home` gives its CPU time at home.
void DescribeAtHome(pid_t pid, const std::string& command,
                    const std::string& home, wire::ProcessStats& stats);
void DescribeMoved(const Deputy& deputy, const std::string& home,
                   wire::ProcessStats& stats);
void DescribeMoved(const Deputy& deputy, const std::string& home,
                   const CpuTime& at_home, wire::ProcessStats& stats);

// Returns the fields of an `ssictl ps` line that come from /proc.
wire::ProcessStatus StatusAtHome(pid_t pid, const std::string& home);

void AddHistory(const History& history, wire::WhyResponse& why);

wire::HopStats StatsOf(const Hop& hop);

// Joins a command line for display.
std::string Joined(const std::vector<std::string>& words);

// Writes `stats` as JSON, including fields that are 0.
Status WriteStats(const wire::JobStats& stats, int fd);

}  // namespace ssi

#endif  // SSI_JOB_STATS_H_
