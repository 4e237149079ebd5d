#include "node/web/task_routes.h"

#include <unistd.h>

#include "base/paths.h"
#include "slurm/workers/command.h"

namespace ssi::web {

bool IsTaskRoute(const HttpRequest& request) {
  return request.method == "POST" &&
         (request.path == "/api/tasks" || request.path == "/api/log" ||
          request.path == "/api/cancel");
}

HttpAnswer AnswerTaskRoute(const HttpRequest& request) {
  const bool lists = request.path == "/api/tasks";
  if (!lists &&
      (request.body.empty() ||
       request.body.find_first_not_of("0123456789_") != std::string::npos)) {
    return HttpError(400, "that is not the id of a task");
  }
  const char* command =
      lists ? R"("$0" tasks --json --limit 200 ${1:+"--match=$1"})"
      : request.path == "/api/log" ? R"("$0" logs "$1" 2>&1 | tail -c 65536)"
                                   : R"("$0" cancel "$1" && echo {})";
  workers::CommandContext context{{}, "/", std::chrono::seconds(12)};
  for (char** variable = environ; *variable != nullptr; ++variable) {
    context.environment.emplace_back(*variable);
  }
  const auto output = workers::RunCommand(
      {"/bin/sh", "-c", command, ProgramDirectory() + "/ssictl", request.body},
      context);
  if (output.status != 0) {
    return HttpError(500, workers::QuoteOutput(output.err));
  }
  return {.type = request.path == "/api/log" ? "text/plain; charset=utf-8"
                                             : "application/json",
          .body = output.out};
}

}  // namespace ssi::web
