// Server for the daemon's Unix control socket, and registry of this node's
// jobs. Its clients are tools such as ssictl, which send requests, and home
// supervisors, which also register their jobs and answer requests about them.
#ifndef SSI_NODE_CONTROL_CONTROL_SERVER_H_
#define SSI_NODE_CONTROL_CONTROL_SERVER_H_

#include <sys/types.h>

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/loop.h"
#include "base/message_socket.h"
#include "base/result.h"
#include "node/control/control_sockets.h"
#include "node/control/task_number_blocks.h"
#include "proto/control.pb.h"
#include "proto/control_message.h"

namespace ssi {

// Owner:   the daemon.
// Threads: event loop thread only.
// Errors:  connections from other users are rejected.
class ControlServer {
 public:
  using OnResponse = std::function<void(Result<wire::Response>)>;
  struct Hooks {
    std::function<void(const wire::Request&,
                       std::function<void(wire::Response)>)>
        on_request;
    // Returns the reply to a registration; a nonempty error rejects the job.
    std::function<wire::Registered(const wire::RegisterJob&)> on_register;
    // Called when the job's home supervisor has disconnected.
    std::function<void(const std::string& job)> on_job_ended;
  };

  // Listens at `path` and at the fallback path (see ControlSockets).
  static Result<std::unique_ptr<ControlServer>> Listen(Loop& loop,
                                                       const std::string& path,
                                                       Hooks hooks);
  ~ControlServer() = default;
  ControlServer(const ControlServer&) = delete;
  ControlServer& operator=(const ControlServer&) = delete;
  ControlServer(ControlServer&&) = delete;
  ControlServer& operator=(ControlServer&&) = delete;

  // Returns the job whose home supervisor is an ancestor of `pid` or has
  // adopted an ancestor; empty if there is none.
  [[nodiscard]] std::string JobOf(pid_t pid) const;
  // Omits the batches of direct tasks, which have no processes to manage.
  [[nodiscard]] std::vector<std::string> jobs() const;
  [[nodiscard]] const TaskNumberBlocks& direct_batches() const {
    return direct_batches_;
  }
  // Sends events to all clients that have subscribed to them.
  void NotifySubscribers(const wire::EventsResponse& news);
  // Returns a job's registration, or nullptr if it has exited.
  [[nodiscard]] const wire::RegisterJob* RegistrationOf(
      const std::string& job) const;
  // The home supervisors of jobs().
  [[nodiscard]] std::vector<pid_t> supervisors() const;
  void AskJob(const std::string& job, wire::Request request,
              OnResponse on_response);

 private:
  struct Client {
    std::unique_ptr<MessageSocket> socket;
    proto::ControlReader reader;
    pid_t pid = 0;
    std::string job;  // empty if the client is not a job
    wire::RegisterJob registration;
    // Request id of its event subscription, or 0.
    std::uint64_t follows = 0;
  };

  ControlServer(Loop& loop, Hooks hooks);
  void OnConnection(UniqueFd socket);
  void ToNodePids(const Client& client, wire::Request& request) const;
  void OnMessage(const std::shared_ptr<Client>& client,
                 std::span<const std::byte> data);
  wire::Registered Register(Client& client, const wire::RegisterJob& job);
  void OnClosed(const std::shared_ptr<Client>& client);
  // Returns the newest supervisor of a front end, or nullptr. A job has two
  // while it migrates as a whole.
  [[nodiscard]] const Client* SupervisorFor(pid_t front) const;
  // Returns the adopting supervisor that traces `pid`, whatever its current
  // parent.
  [[nodiscard]] const Client* AdopterOf(pid_t pid) const;
  static void Send(Client& client, const wire::JobMessage& message);

  Loop& loop_;
  Hooks hooks_;
  std::vector<std::shared_ptr<Client>> clients_;
  TaskNumberBlocks direct_batches_;
  struct Waiting {
    std::string job;
    wire::Request request;
    OnResponse on_response;
  };
  std::map<std::uint64_t, Waiting> waiting_;
  std::uint64_t next_id_ = 1;
  std::unique_ptr<ControlSockets> sockets_;
};

}  // namespace ssi

#endif  // SSI_NODE_CONTROL_CONTROL_SERVER_H_
