// Converts a queue of release 0.8.0 (docs/reference/stored-files.md) into
// ordinary records. Each step can be repeated.
#ifndef SSI_TASKS_SUBMITTED_OLD_QUEUE_H_
#define SSI_TASKS_SUBMITTED_OLD_QUEUE_H_

namespace ssi::queue {

// Is cheap if there is none. Changes nothing while that release still serves
// the queue or runs one of its jobs, and reports problems on standard error.
void ConvertOldQueues();

}  // namespace ssi::queue

#endif  // SSI_TASKS_SUBMITTED_OLD_QUEUE_H_
