#include "node/web/task_routes.h"

#include <google/protobuf/util/json_util.h>

#include "base/environment.h"
#include "base/paths.h"
#include "slurm/workers/command.h"

namespace ssi::web {

namespace {

// `command` is for the shell, with ssictl as $0.
workers::CommandOutput RunSsictl(const char* command,
                                 const std::string& argument, Nanos timeout) {
  return workers::RunCommand(
      {"/bin/sh", "-c", command, ProgramDirectory() + "/ssictl", argument},
      {OwnEnvironment(), "/", timeout});
}

// 5200003, 4711.3, job:12_3 or 4711@n1. ssictl judges the rest.
bool MayBeTaskId(std::string_view id) {
  constexpr std::string_view kOfSubmittedJob = "job:";
  id.remove_prefix(id.starts_with(kOfSubmittedJob) ? kOfSubmittedJob.size()
                                                   : 0);
  const std::string_view number = id.substr(0, id.find('@'));
  return !number.empty() &&
         number.find_first_not_of("0123456789_.") == std::string_view::npos;
}

}  // namespace

bool IsTaskRoute(const HttpRequest& request) {
  return request.method == "POST" &&
         (request.path == "/api/tasks" || request.path == "/api/log" ||
          request.path == "/api/cancel");
}

HttpAnswer AnswerTaskRoute(const HttpRequest& request) {
  const bool lists = request.path == "/api/tasks";
  if (!lists && !MayBeTaskId(request.body)) {
    return HttpError(400, "that is not the id of a task");
  }
  const char* command =
      lists ? R"("$0" tasks --json --limit 200 ${1:+"--match=$1"})"
      : request.path == "/api/log" ? R"("$0" logs "$1" 2>&1 | tail -c 65536)"
                                   : R"("$0" cancel "$1" && echo {})";
  const auto output =
      RunSsictl(command, request.body, std::chrono::seconds(12));
  if (output.status != 0) {
    return HttpError(500, workers::QuoteOutput(output.err));
  }
  return {.type = request.path == "/api/log" ? "text/plain; charset=utf-8"
                                             : "application/json",
          .body = output.out};
}

// Prometheus waits for 10 s.
std::optional<wire::TaskCheckpoints> ReadTaskCheckpoints() {
  constexpr int kNoSsictl = 127;  // and so no tasks
  const auto output =
      RunSsictl(R"("$0" metrics --of-tasks)", "", std::chrono::seconds(7));
  wire::TaskCheckpoints tasks;
  (void)google::protobuf::util::JsonStringToMessage(output.out, &tasks);
  return output.status == 0 || output.status == kNoSsictl
             ? std::optional(std::move(tasks))
             : std::nullopt;
}

}  // namespace ssi::web
