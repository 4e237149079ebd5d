// Sends the messages of tasks.proto, and classifies the events of a task.
#ifndef SSI_TASKS_MESSAGES_H_
#define SSI_TASKS_MESSAGES_H_

#include <sys/wait.h>

#include <csignal>

#include "base/version.h"
#include "proto/channel.h"
#include "proto/message.h"
#include "tasks/tasks.pb.h"

namespace ssi::tasks {

// A ToHost or a ToHome.
inline constexpr proto::FrameType kTaskFrame{96};

inline Status SendTaskMessage(proto::Channel& channel,
                              const google::protobuf::MessageLite& message) {
  SSI_ASSIGN(const auto bytes, proto::EncodeMessage(message));
  channel.Send(kTaskFrame, 0, 0, std::span(bytes));
  return {};
}

// `other` is the release of the host or of home.
inline Status CheckSameRelease(const std::string& other) {
  return other == SSI_VERSION
             ? Status()
             : Fail(
                   ErrorCode::kDenied,
                   "it has another release of ssi than the batch: repeat "
                   "`ssictl up` or `ssictl workers add`, and resume the batch");
}

inline bool IsSameStart(const StartId& one, const StartId& other) {
  return one.task() == other.task() && one.attempt() == other.attempt() &&
         one.start() == other.start();
}

constexpr bool EndsStart(TaskEvent::Kind kind) {
  return kind >= TaskEvent::DECLINED && kind <= TaskEvent::CANCELLED_ALONE;
}

constexpr bool EndsAttempt(TaskEvent::Kind kind) {
  return kind >= TaskEvent::EXITED && kind <= TaskEvent::CANCELLED_ALONE;
}

// Also true if a shell reports that its command did.
constexpr bool DiedOf(int wait_status, int signal) {
  return WIFSIGNALED(wait_status) ? WTERMSIG(wait_status) == signal
                                  : WEXITSTATUS(wait_status) == 128 + signal;
}

// What becomes of a task's checkpoints after an event.
enum class Disposal : std::uint8_t {
  kResume,    // the next start goes on from them
  kSetAside,  // it has failed, and starts afresh unless --from-checkpoint
  kRemove,
};

// SIGKILL usually comes from the OOM killer, and says nothing about the task.
inline Disposal DisposalAfter(const TaskEvent& end) {
  if (end.kind() != TaskEvent::EXITED) {
    return end.kind() == TaskEvent::TIMED_OUT ||
                   end.kind() == TaskEvent::CANCELLED_ALONE
               ? Disposal::kSetAside
               : Disposal::kResume;
  }
  return end.wait_status() == 0               ? Disposal::kRemove
         : DiedOf(end.wait_status(), SIGKILL) ? Disposal::kResume
                                              : Disposal::kSetAside;
}

}  // namespace ssi::tasks

#endif  // SSI_TASKS_MESSAGES_H_
