// Decides which processes of a task get the signal of --requeue. Signalling all
// would kill helpers that the save needs, such as PyTorch's data loaders.
// Signalling the first would kill the shell.
#ifndef SSI_TASKS_RUNS_NOTICE_H_
#define SSI_TASKS_RUNS_NOTICE_H_

#include <sys/types.h>

#include <string>
#include <vector>

namespace ssi::tasks {

struct NoticeCandidate {
  pid_t pid = 0;
  pid_t parent = 0;
  std::string name;     // of the process
  std::string program;  // the last part of its executable's path
  bool handles_signal = false;
};

struct NoticePlan {
  std::vector<pid_t> stopped;  // so that they start nothing more
  std::vector<pid_t> signalled;
};

// Keeps the order, and omits those that have exited.
std::vector<NoticeCandidate> ReadNoticeCandidates(
    const std::vector<pid_t>& processes, int signal);

// On each branch, chooses the first program that handles the signal. Without
// any, it chooses the first shell that does. Parents must come first. Pure.
NoticePlan PlanNotice(const std::vector<NoticeCandidate>& processes);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_RUNS_NOTICE_H_
