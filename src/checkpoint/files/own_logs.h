// The variables by which ssibatch and a job's relay speak of the job's logs.
#ifndef SSI_CHECKPOINT_FILES_OWN_LOGS_H_
#define SSI_CHECKPOINT_FILES_OWN_LOGS_H_

namespace ssi::checkpoint {

// The logs that no other job appends to; a path on each line. Appends to these
// files are not trapped, and a rollback takes all that they have gained for the
// job's.
inline constexpr const char* kOwnLogsVariable = "SSI_JOB_OWN_LOGS";
// Why the job starts again. Its shell prints that once it has emptied the logs.
inline constexpr const char* kLogNoticeVariable = "SSI_JOB_NOTICE";

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_OWN_LOGS_H_
