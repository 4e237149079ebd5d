// The variable by which a job's relay adds a line to the log of ssibatch.
#ifndef SSI_CHECKPOINT_FILES_LOG_NOTICE_H_
#define SSI_CHECKPOINT_FILES_LOG_NOTICE_H_

namespace ssi::checkpoint {

// Why the job starts again. Its shell prints that once it has emptied the logs.
inline constexpr const char* kLogNoticeVariable = "SSI_JOB_NOTICE";

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_LOG_NOTICE_H_
