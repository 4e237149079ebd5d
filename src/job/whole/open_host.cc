#include "job/whole/open_host.h"

#include <cerrno>
#include <utility>

#include <fmt/format.h>

#include "base/clock.h"
#include "process/procfs/processes.h"

namespace ssi {

wire::Response MigrationRefusal(const std::string& node,
                                const std::string& reason, int code) {
  wire::Response response;
  response.set_code(code);
  auto& move = *response.mutable_move();
  move.set_outcome(wire::MoveResponse::STAYED);
  move.set_node(node);
  move.set_reason(reason);
  return response;
}

void OpenHost(JobLink& link, const std::string& home, pid_t front,
              const std::string& command, const wire::Request& move,
              std::function<void(Opened)> then) {
  wire::Request request;
  auto& open = *request.mutable_open_session();
  open.set_node(move.move().node());
  open.set_home(home);
  open.set_job(fmt::format("{:016x}", RandomId()));
  open.set_pid(front);
  open.set_command(OneLine(command));
  open.set_whole(true);
  link.Ask(std::move(request), [move, then = std::move(then)](
                                   const Result<wire::Response>& opened) {
    if (!opened || !opened->error().empty()) {
      auto refused = MigrationRefusal(
          move.move().node(), opened ? opened->error() : opened.error().message,
          EBUSY);
      refused.mutable_move()->set_refusal(wire::REFUSAL_OF_NODE);
      then(std::unexpected(std::move(refused)));
      return;
    }
    wire::Request with = move;
    *with.mutable_move()->mutable_to() = opened->session();
    then(std::move(with));
  });
}

}  // namespace ssi
