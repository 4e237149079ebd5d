// The times at which a job of ssibatch has submitted other jobs. No rollback
// can take those back.
#ifndef SSI_TASKS_JOB_SUBMISSIONS_H_
#define SSI_TASKS_JOB_SUBMISSIONS_H_

#include <cstddef>
#include <string>

#include "base/environment.h"

namespace ssi::tasks {

// Does nothing outside of such a job.
void NoteSubmission(const Environment& job);
// `since` is in seconds since 1970. `record` is as in kRecordVariable.
std::size_t CountSubmissions(const std::string& record, double since);
void ForgetSubmissions(const std::string& record);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_JOB_SUBMISSIONS_H_
