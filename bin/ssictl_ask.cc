#include "ssictl_ask.h"

#include <unistd.h>

#include <cstdio>

#include "base/files.h"
#include "base/paths.h"
#include "base/printable.h"
#include "command_line.h"
#include "node/control/control_client.h"
#include "tasks/batch/line_server.h"
#include "tasks/submitted/overview.h"

namespace ssi {

namespace {

constexpr const char* kProcessHelp =
    "A process of yours; PID@NODE if its home is another node; self for the "
    "caller";

NamedProcess ReadProcess(const std::string& text) {
  if (text == "self") {
    return {::getppid()};
  }
  const auto process = ParseProcess(text);
  if (!process) {
    throw CLI::ValidationError(
        "PID", text + " names no process: write 1234, 1234@NODE or self");
  }
  return *process;
}

}  // namespace

int Complain(const std::string& text) {
  (void)std::fprintf(stderr, "ssictl: %s\n", PrintableLines(text).c_str());
  return 1;
}

int PrintLine(const std::string& text) {
  return PrintText("ssictl", text + "\n") ? 0 : 1;
}

int Ask(const wire::Request& request,
        const std::function<int(const wire::Response&)>& print,
        std::chrono::milliseconds limit) {
  auto response = AskDaemon(ControlSocketPaths(), request, limit);
  return response ? print(*response) : Complain(response.error().message);
}

wire::Request RequestAbout(const NamedProcess& process) {
  wire::Request request;
  request.set_at(process.node);
  request.set_any_process(true);
  return request;
}

Status Inspect(const NamedProcess& task,
               const google::protobuf::MessageLite& query,
               google::protobuf::MessageLite& answer) {
  wire::Request request = RequestAbout(task);
  request.mutable_inspect()->set_pid(task.pid);
  request.mutable_inspect()->set_query(query.SerializeAsString());
  SSI_ASSIGN(
      const wire::Response response,
      AskDaemon(ControlSocketPaths(), request, std::chrono::seconds(30)));
  if (!response.has_inspect() ||
      !answer.ParseFromString(response.inspect().answer())) {
    return Fail(ErrorCode::kProtocol, "malformed answer");
  }
  return {};
}

Result<tasks::OutputAnswer> AskAboutTask(const std::string& id,
                                         const tasks::InspectQuery& query) {
  if (const auto line = batch::LineId::Parse(id)) {
    tasks::LineRequest request;
    request.set_serial(line->serial);
    *request.mutable_query() = query;
    return batch::AskAboutLine(line->batch, request);
  }
  tasks::OutputAnswer answer;
  SSI_TRY(Inspect(ParseProcess(id).value_or(NamedProcess()), query, answer));
  return answer;
}

std::optional<NamedProcess> ParseProcess(const std::string& text) {
  const auto at = text.find('@');
  const auto pid = ParseNumber<std::int32_t>(text.substr(0, at));
  const std::string node = at == std::string::npos ? "" : text.substr(at + 1);
  if (!pid || *pid <= 0 || (at != std::string::npos && node.empty())) {
    return std::nullopt;
  }
  return NamedProcess{*pid, node};
}

std::string NameOf(const NamedProcess& process) {
  return process.node.empty() ? std::to_string(process.pid)
                              : fmt::format("{}@{}", process.pid, process.node);
}

CLI::Option* AddProcess(CLI::App& command, NamedProcess& process) {
  return command
      .add_option_function<std::string>(
          "PID",
          [&process](const std::string& text) { process = ReadProcess(text); },
          kProcessHelp)
      ->type_name("");
}

CLI::Option* AddProcessOrJob(CLI::App& command, NamedProcess& process,
                             std::string& job) {
  const auto read = [&process, &job](const std::string& text) {
    if (batch::LineId::Parse(text) || queue::IsJobId(text)) {
      job = text;
    } else {
      process = ReadProcess(text);
    }
  };
  return command
      .add_option_function<std::string>(
          "PID", read,
          fmt::format("{}; or an id from ssictl tasks", kProcessHelp))
      ->type_name("");
}

CLI::Option* AddProcesses(CLI::App& command,
                          std::vector<NamedProcess>& processes) {
  return command
      .add_option_function<std::vector<std::string>>(
          "PID",
          [&processes](const std::vector<std::string>& texts) {
            for (const auto& text : texts) {
              processes.push_back(ReadProcess(text));
            }
          },
          kProcessHelp)
      ->type_name("");
}

int ReportUnreachable(
    const google::protobuf::RepeatedPtrField<wire::Unheard>& nodes) {
  for (const auto& unheard : nodes) {
    (void)Complain(fmt::format("incomplete list: {}: {}", unheard.node(),
                               unheard.reason()));
  }
  return nodes.empty() ? 0 : 1;
}

}  // namespace ssi
