// Sends and receives FrontMessage on the socket between TaskRelay and the
// processes that it forks.
#ifndef SSI_TASKS_RELAY_TASK_MESSAGES_H_
#define SSI_TASKS_RELAY_TASK_MESSAGES_H_

#include <string>
#include <string_view>

#include "base/result.h"
#include "job/front/front.h"

namespace ssi {

inline constexpr int kOnlyIfVerbose = 1;  // the value of a kLog

struct TaskMessage {
  FrontMessage head;
  std::string text;
};

// An error means that the peer is gone, which the next receive shows.
void SendTaskMessage(int socket, FrontMessage head, std::string_view text = {});
// Fails with kRetry if a non-blocking socket has no message.
Result<TaskMessage> ReceiveTaskMessage(int socket);

// Joins the lines of a message. Pure.
std::string OnOneLine(std::string_view message);

}  // namespace ssi

#endif  // SSI_TASKS_RELAY_TASK_MESSAGES_H_
