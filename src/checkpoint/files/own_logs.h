// How ssibatch tells the undo log which logs no other job appends to.
#ifndef SSI_CHECKPOINT_FILES_OWN_LOGS_H_
#define SSI_CHECKPOINT_FILES_OWN_LOGS_H_

namespace ssi::checkpoint {

// In the job's environment; a path on each line. Appends to these files are not
// trapped, and a rollback takes all that they have gained for the job's.
inline constexpr const char* kOwnLogsVariable = "SSI_JOB_OWN_LOGS";

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_OWN_LOGS_H_
