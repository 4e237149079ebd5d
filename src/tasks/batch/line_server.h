// The socket on which a plain batch answers `ssictl cancel` and `ssictl logs`.
// It needs no daemon, and its abstract name leaves nothing behind. Requests
// about direct tasks go through the daemon instead (home/task_requests.h).
#ifndef SSI_TASKS_BATCH_LINE_SERVER_H_
#define SSI_TASKS_BATCH_LINE_SERVER_H_

#include <sys/types.h>

#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/message_socket.h"
#include "proto/listen.h"
#include "tasks/batch/inspect.pb.h"

namespace ssi::batch {

// How users name a line of a plain batch: PID.SERIAL.
struct LineId {
  static std::optional<LineId> Parse(std::string_view text);
  [[nodiscard]] std::string Text() const;

  pid_t batch = 0;
  std::uint64_t serial = 0;  // see Task
};

// Owner:   the local executor.
// Threads: event loop thread only.
class LineServer {
 public:
  using Handler = std::function<tasks::LineAnswer(const tasks::LineRequest&)>;

  LineServer(Loop& loop, Handler handler)
      : loop_(loop), handler_(std::move(handler)) {}
  Status Listen();

 private:
  void OnConnection(UniqueFd socket);

  Loop& loop_;
  Handler handler_;
  std::unique_ptr<proto::Listener> listener_;
  std::list<std::optional<MessageSocket>> clients_;
};

// Blocks. Error::sys_errno is ESRCH if `batch` is no running plain batch, or
// the line is gone.
Result<tasks::OutputAnswer> AskAboutLine(pid_t batch,
                                         const tasks::LineRequest& request);

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_LINE_SERVER_H_
