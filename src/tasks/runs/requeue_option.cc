#include "tasks/runs/requeue_option.h"

#include "base/files.h"
#include "tasks/job/signal_names.h"

namespace ssi::tasks {

Result<RequeueOption> ParseRequeueOption(std::string text) {
  RequeueOption option;
  option.to_shell = text.starts_with("B:");
  text.erase(0, option.to_shell ? 2 : 0);
  if (const auto at = text.find('@'); at != std::string::npos) {
    const auto seconds = ParseNumber<std::uint16_t>(text.substr(at + 1));
    if (seconds.value_or(0) == 0) {
      return Fail(ErrorCode::kInvalid,
                  "@ must be followed by 1 to 65535 seconds, as in USR1@90");
    }
    option.notice = std::chrono::seconds(*seconds);
    text.erase(at);
  }
  option.signal = SignalNamed(text).value_or(SIGKILL);
  if (option.signal == SIGKILL || option.signal == SIGSTOP) {
    return Fail(
        ErrorCode::kInvalid,
        "\"{}\" is not a signal that a program can catch, such as TERM or USR1",
        text);
  }
  return option;
}

}  // namespace ssi::tasks
