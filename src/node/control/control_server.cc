#include "node/control/control_server.h"

#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <optional>
#include <ranges>
#include <utility>

#include <spdlog/spdlog.h>

#include "base/unix_socket.h"
#include "node/control/client_pids.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/processes.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/status_text.h"
#include "proto/message.h"

namespace ssi {

Result<std::unique_ptr<ControlServer>> ControlServer::Listen(
    Loop& loop, const std::string& path, Hooks hooks) {
  std::unique_ptr<ControlServer> server(
      new ControlServer(loop, std::move(hooks)));
  SSI_ASSIGN(
      server->sockets_,
      ControlSockets::Listen(loop, path, [at = server.get()](UniqueFd socket) {
        at->OnConnection(std::move(socket));
      }));
  return server;
}

ControlServer::ControlServer(Loop& loop, Hooks hooks)
    : loop_(loop), hooks_(std::move(hooks)), direct_batches_(RandomId()) {}

void ControlServer::OnConnection(UniqueFd socket) {
  auto peer = CredentialsOf(socket.get());
  if (!peer || peer->uid != ::getuid()) {
    spdlog::warn("rejected a connection from another user");
    return;
  }
  auto client = std::make_shared<Client>();
  client->pid = peer->pid;
  std::weak_ptr<Client> weak = client;
  client->socket = std::make_unique<MessageSocket>(
      loop_, std::move(socket),
      [this, weak](std::span<const std::byte> data,
                   const std::vector<UniqueFd>&) {
        if (auto strong = weak.lock()) {
          OnMessage(strong, data);
        }
      },
      [this, weak] {
        if (auto strong = weak.lock()) {
          OnClosed(strong);
        }
      });
  clients_.push_back(std::move(client));
}

void ControlServer::Send(Client& client, const wire::JobMessage& message) {
  (void)proto::SendControl(*client.socket, message);
}

// Supervisors translate by themselves, and PID@NODE is that node's pid.
void ControlServer::ToNodePids(const Client& client,
                               wire::Request& request) const {
  if (!client.job.empty() || !request.at().empty()) {
    return;
  }
  TranslatePids(request, [this, &client](pid_t pid) {
    const pid_t translated = PidFromClient(client.pid, pid);
    // A nested job is known by the pid with which it has registered.
    const bool is_nested_job = translated != pid &&
                               SupervisorFor(pid) != nullptr &&
                               IsOurs(translated);
    return is_nested_job ? pid : translated;
  });
}

wire::Registered ControlServer::Register(Client& client,
                                         const wire::RegisterJob& job) {
  wire::Registered registered = hooks_.on_register(job);
  if (!registered.error().empty()) {
    return registered;
  }
  direct_batches_.Release(client.job);
  if (job.direct() && !job.job().empty()) {
    const auto first = direct_batches_.Assign(job.job(), job.first_task());
    if (!first) {
      registered.set_error(
          "too many direct commands run at once; put them in a file for -q");
      return registered;
    }
    registered.set_first_task(*first);
  }
  // If the job is reconnecting, closing its old connection must not end it.
  for (const auto& other : clients_) {
    if (other->job == job.job()) {
      other->job.clear();
    }
  }
  client.job = job.job();
  client.registration = job;
  return registered;
}

void ControlServer::OnMessage(const std::shared_ptr<Client>& client,
                              std::span<const std::byte> data) {
  wire::JobMessage message;
  auto whole = client->reader.Read(data, message);
  if (!whole) {
    OnClosed(client);
    return;
  }
  if (!*whole) {
    return;
  }
  if (message.has_register_job()) {
    wire::JobMessage answer;
    *answer.mutable_registered() = Register(*client, message.register_job());
    Send(*client, answer);
  } else if (message.has_request()) {
    wire::Request& request = *message.mutable_request();
    ToNodePids(*client, request);
    if (request.has_slots() && !client->job.empty()) {
      request.mutable_slots()->set_job(client->job);
    }
    hooks_.on_request(request, [weak = std::weak_ptr(client),
                                id = request.id()](wire::Response response) {
      if (auto strong = weak.lock()) {
        response.set_id(id);
        wire::JobMessage answer;
        *answer.mutable_response() = std::move(response);
        Send(*strong, answer);
      }
    });
    if (request.events().follow()) {
      client->follows = request.id();  // after the events just sent
    }
  } else if (message.has_response()) {
    auto waiting = waiting_.find(message.response().id());
    if (waiting != waiting_.end()) {
      auto on_response = std::move(waiting->second.on_response);
      waiting_.erase(waiting);
      on_response(message.response());
    }
  }
}

const ControlServer::Client* ControlServer::SupervisorFor(pid_t front) const {
  for (const auto& client : std::views::reverse(clients_)) {
    if (!client->job.empty() && client->registration.front() == front) {
      return client.get();
    }
  }
  return nullptr;
}

void ControlServer::OnClosed(const std::shared_ptr<Client>& client) {
  std::erase(clients_, client);
  direct_batches_.Release(client->job);
  // The job may continue under another supervisor.
  const Client* next = SupervisorFor(client->registration.front());
  const std::string to = next == nullptr ? "" : next->job;
  auto waiting = std::exchange(waiting_, {});
  for (auto& [id, entry] : waiting) {
    if (client->job.empty() || entry.job != client->job) {
      waiting_.emplace(id, std::move(entry));
    } else {
      AskJob(to, std::move(entry.request), std::move(entry.on_response));
    }
  }
  if (!client->job.empty()) {
    hooks_.on_job_ended(client->job);
  }
  // Defer destruction: this runs inside the client's own callback.
  loop_.Post([client] {});
}

const ControlServer::Client* ControlServer::AdopterOf(pid_t pid) const {
  std::optional<std::uint64_t> tracer;
  for (const auto& client : clients_) {
    if (client->job.empty() || !client->registration.adopted()) {
      continue;
    }
    if (!tracer) {
      tracer = StatusNumber(ReadStatus(HostPid{pid}), "TracerPid").value_or(0);
    }
    if (std::cmp_equal(*tracer, client->registration.supervisor())) {
      return client.get();
    }
  }
  return nullptr;
}

std::string ControlServer::JobOf(pid_t pid) const {
  constexpr int kDeepest = 1000;
  for (int i = 0; i < kDeepest && pid > 1; ++i) {
    if (const Client* found = AdopterOf(pid)) {
      return found->job;
    }
    if (const Client* found = SupervisorFor(pid)) {
      return found->job;
    }
    for (const auto& client : clients_) {
      if (!client->job.empty() && client->registration.supervisor() == pid) {
        return client->job;
      }
    }
    pid = ParentOf(HostPid{pid});
  }
  return "";
}

const wire::RegisterJob* ControlServer::RegistrationOf(
    const std::string& job) const {
  for (const auto& client : clients_) {
    if (!job.empty() && client->job == job) {
      return &client->registration;
    }
  }
  return nullptr;
}

std::vector<std::string> ControlServer::jobs() const {
  std::vector<std::string> jobs;
  for (const auto& client : clients_) {
    if (!client->job.empty() && !client->registration.direct() &&
        SupervisorFor(client->registration.front()) == client.get()) {
      jobs.push_back(client->job);
    }
  }
  return jobs;
}

// Sends one response per event, because libssi reads one at a time.
void ControlServer::NotifySubscribers(const wire::EventsResponse& news) {
  for (const auto& event : news.events()) {
    wire::JobMessage message;
    *message.mutable_response()->mutable_events()->add_events() = event;
    for (const auto& client : clients_) {
      if (client->follows != 0) {
        message.mutable_response()->set_id(client->follows);
        Send(*client, message);
      }
    }
  }
}

std::vector<pid_t> ControlServer::supervisors() const {
  std::vector<pid_t> pids;
  for (const auto& client : clients_) {
    if (!client->job.empty() && !client->registration.direct()) {
      pids.push_back(client->registration.supervisor());
    }
  }
  return pids;
}

void ControlServer::AskJob(const std::string& job, wire::Request request,
                           OnResponse on_response) {
  for (const auto& client : clients_) {
    if (!job.empty() && client->job == job) {
      request.set_id(next_id_++);
      waiting_[request.id()] = {job, request, std::move(on_response)};
      wire::JobMessage message;
      *message.mutable_request() = request;
      Send(*client, message);
      return;
    }
  }
  on_response(Fail(ErrorCode::kGone, "the job has ended"));
}

}  // namespace ssi
