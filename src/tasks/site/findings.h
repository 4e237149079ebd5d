// The results of `ssictl workers check`, in its job's log and for the user.
// Pure.
#ifndef SSI_TASKS_SITE_FINDINGS_H_
#define SSI_TASKS_SITE_FINDINGS_H_

#include <string>

#include "tasks/site/site.pb.h"

namespace ssi::site {

// The job's last finding, which shows that it got through.
inline constexpr const char* kLastFinding = "submit";

Finding Passed(const char* id, const std::string& detail);
Finding Warning(const char* id, const std::string& detail,
                const std::string& advice);
Finding Failed(const char* id, const std::string& detail,
               const std::string& advice);

std::string LogLineOf(const Finding& finding);
// Skips what else the job has printed.
Findings FindingsInLog(const std::string& log);

bool HasFailed(const Findings& findings);
std::string FormatFindings(const Findings& findings);

}  // namespace ssi::site

#endif  // SSI_TASKS_SITE_FINDINGS_H_
