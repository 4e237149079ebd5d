#include "tasks/home/task_inspection.h"

#include <algorithm>

#include "checkpoint/undo/log/file_io.h"
#include "fs/shared/file_stat.h"
#include "tasks/batch/ended_output.h"
#include "tasks/batch/inspect.pb.h"
#include "tasks/named_paths.h"

namespace ssi::tasks {

namespace {

// A task that waits has only the output that its last checkpoint has stored.
OutputAnswer ReadSpools(const RunDirectory& run, std::uint64_t task,
                        const OutputQuery& query) {
  constexpr std::uint64_t kMaxBytes = std::uint64_t{256} << 10;
  RefreshPath(run.path());
  OutputAnswer answer;
  for (int i = 0; i < std::min(query.offsets_size(), 2); ++i) {
    const std::string path = run.Spool(task, static_cast<std::size_t>(i));
    RefreshPath(path);
    const std::uint64_t size = StatFile(path).value_or(FileStat()).size;
    OutputAnswer::Part& part = *answer.add_parts();
    part.set_offset(query.offsets(i));
    if (part.offset() < size) {
      part.set_data(undo::ReadPart(
          path, {part.offset(), std::min(kMaxBytes, size - part.offset())}));
    }
  }
  return answer;
}

}  // namespace

Result<std::optional<wire::Response>> TaskInspection::Ask(
    const DirectTask& task, const wire::Request& request) {
  InspectQuery query;
  if (!query.ParseFromString(request.inspect().query())) {
    return Fail(ErrorCode::kProtocol, "malformed request");
  }
  if (query.has_output()) {
    ended_output_.Watch(task.task.id);
  }
  Worker* worker = workers_.Find(task.host);
  if (task.state == DirectTask::State::kRunning && worker != nullptr &&
      worker->state() == Worker::State::kReady) {
    ToHost message;
    message.mutable_inspect()->set_request(request.id());
    message.mutable_inspect()->set_task(task.task.id);
    message.mutable_inspect()->set_message(request.inspect().query());
    worker->Send(message);
    return std::nullopt;
  }
  if (!query.has_output()) {
    return Fail(ErrorCode::kRetry,
                "the task does not run on a node that can be reached (see "
                "ssictl why)");
  }
  wire::Response response;
  response.mutable_inspect()->set_answer(
      ReadSpools(run_, task.task.id, query.output()).SerializeAsString());
  return response;
}

wire::Response TaskInspection::ResponseTo(const Inspection& inspected) {
  wire::Response response;
  response.set_id(inspected.request());
  if (inspected.error().empty()) {
    response.mutable_inspect()->set_answer(inspected.message());
  } else {
    response.set_error(inspected.error());
    response.set_code(EBUSY);
  }
  return response;
}

void TaskInspection::OnEnded(const DirectTask& task, std::int32_t number,
                             const batch::TaskResult& result) {
  if (const auto most = ended_output_.Take(task.task, result)) {
    batch::KeepEndedOutput(batch::OutputKey::OfDirectTask(number),
                           batch::EndOfOutput(result, *most));
  }
}

}  // namespace ssi::tasks
