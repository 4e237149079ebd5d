#include "tasks/submitted/runner/job_server.h"

#include <unistd.h>

#include <cstdlib>
#include <cstring>
#include <filesystem>

#include "base/files.h"
#include "base/paths.h"
#include "base/this_machine.h"
#include "base/utf8.h"
#include "proto/control_message.h"
#include "proto/message.h"
#include "proto/states.h"

namespace ssi::queue {

JobServer::~JobServer() {
  if (std::error_code ignored; !directory_.empty()) {
    std::filesystem::remove_all(directory_, ignored);
  }
}

Status JobServer::Start() {
  std::string directory = "/tmp/ssi-job-XXXXXX";
  if (::mkdtemp(directory.data()) == nullptr) {
    return Fail(ErrorCode::kUnsupported, "create {}: {}", directory,
                std::strerror(errno));
  }
  directory_ = directory;
  ::setenv("SSI_RUNTIME_DIR", directory.c_str(), 1);
  ::unsetenv("SSI_CONTROL");
  SSI_ASSIGN(UniqueFd socket, ListenUnix(ControlSocketPath()));
  SSI_TRY(SetNonBlocking(socket.get(), true));
  listener_ =
      proto::Listener::Of(loop_, std::move(socket),
                          std::bind_front(&JobServer::OnConnection, this));
  return {};
}

// Only the user can enter the directory.
void JobServer::OnConnection(UniqueFd socket) {
  const std::uint64_t client = ++last_client_;
  clients_.try_emplace(
      client, loop_, std::move(socket),
      [this, client](std::span<const std::byte> data,
                     const std::vector<UniqueFd>& /*fds*/) {
        OnMessage(client, data);
      },
      [this, client] { clients_.erase(client); });
}

void JobServer::OnMessage(std::uint64_t client,
                          std::span<const std::byte> data) {
  wire::JobMessage message;
  if (!proto::DecodeMessage(data, message) || !message.has_request()) {
    clients_.erase(client);
    return;
  }
  const std::uint64_t id = message.request().id();
  if (!message.request().has_checkpoint()) {
    Respond(client, id, Answer(message.request()));
    return;
  }
  hooks_.checkpoint(
      [this, client, id](const Result<wire::CheckpointResponse>& taken) {
        Respond(client, id, taken.transform([](const auto& checkpoint) {
          wire::Response response;
          *response.mutable_checkpoint() = checkpoint;
          return response;
        }));
      });
}

Result<wire::Response> JobServer::Answer(const wire::Request& request) const {
  wire::ProcessStatus job;
  job.set_pid(kNumber);
  job.set_home(HostName());
  job.set_where(HostName());
  job.mutable_direct();
  PutState(job, ProcessState::kDirect);
  wire::Response response;
  if (tasks::InspectQuery query;
      query.ParseFromString(request.inspect().query()) && query.has_debug()) {
    SSI_ASSIGN(const tasks::DebugAnswer answer, hooks_.debug(query.debug()));
    response.mutable_inspect()->set_answer(answer.SerializeAsString());
  } else if (request.has_signal()) {
    hooks_.signal(request.signal().signal());
  } else if (request.has_why()) {
    *response.mutable_why()->mutable_process() = job;
  } else if (request.has_where() || request.has_processes()) {
    *response.mutable_processes()->add_processes() = job;
  } else {
    return Fail(ErrorCode::kUnsupported,
                "a job of ssibatch has no ssid, and only Slurm places it");
  }
  return response;
}

void JobServer::Respond(std::uint64_t client, std::uint64_t request,
                        Result<wire::Response> answer) {
  wire::JobMessage message;
  wire::Response& response = *message.mutable_response();
  if (answer) {
    response = *std::move(answer);
  } else {
    response.set_error(ValidUtf8(answer.error().message));
    response.set_code(EBUSY);
  }
  response.set_id(request);
  if (const auto found = clients_.find(client); found != clients_.end()) {
    (void)proto::SendControl(found->second, message);
  }
}

}  // namespace ssi::queue
