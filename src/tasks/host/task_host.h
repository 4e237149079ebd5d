// The process that runs the direct tasks of one batch on a node. The daemon
// starts it and grants it slots; the batch sends it lines. Without its batch it
// finishes or saves its tasks, and leaves their results in the run directory.
#ifndef SSI_TASKS_HOST_TASK_HOST_H_
#define SSI_TASKS_HOST_TASK_HOST_H_

namespace ssi::tasks {

// The main function of `ssid task-host`. `daemon` is a socket.
int RunTaskHost(int daemon);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOST_TASK_HOST_H_
