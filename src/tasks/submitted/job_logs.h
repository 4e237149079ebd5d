// `ssictl logs` for a submitted job, whose logs are ordinary files.
#ifndef SSI_TASKS_SUBMITTED_JOB_LOGS_H_
#define SSI_TASKS_SUBMITTED_JOB_LOGS_H_

#include <string>

#include "base/result.h"

namespace ssi::queue {

Status PrintJobLogs(const std::string& id, bool follows);

}  // namespace ssi::queue

#endif  // SSI_TASKS_SUBMITTED_JOB_LOGS_H_
