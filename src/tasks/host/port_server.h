// A task host's end of `ssirun --port`: tells home which tasks listen and which
// are idle, and connects home's tunnel to their listeners.
#ifndef SSI_TASKS_HOST_PORT_SERVER_H_
#define SSI_TASKS_HOST_PORT_SERVER_H_

#include <list>
#include <map>
#include <optional>

#include "proto/connect.h"
#include "tasks/host/eviction.h"
#include "tasks/ports/task_listener.h"
#include "tasks/ports/tunnel.h"

namespace ssi::tasks {

// Owner:   TaskHost.
// Threads: event loop thread only.
class PortServer {
 public:
  PortServer(HostContext& context, const HostedTasks& tasks)
      : context_(context), tasks_(tasks), timer_(context.loop) {}

  // The new tunnel replaces the old once it is authenticated.
  void Accept(UniqueFd socket, const proto::TlsContext& tls, Nanos silence);
  // Call when a task starts, or may have begun or ceased to serve.
  void OnChange();
  void OnOver(const TaskEvent& end);
  // Something other than a connection keeps the task from being idle.
  void NoteUse(std::uint64_t task);

 private:
  struct Served {
    std::optional<TaskListener> listener;  // that home knows of
    std::size_t connections = 0;
    Nanos used_at = SystemClock().Monotonic();
    Nanos sampled_at = used_at;
    double cpu_seconds = 0;
    bool was_reported = false;  // for not listening
  };
  struct Connection {
    std::uint64_t task = 0;
    std::unique_ptr<proto::Connector> connector;  // until it is open
  };

  void OnNote(const TunnelNote& note);
  void Open(std::uint64_t connection, std::uint64_t task);
  void OnConnected(std::uint64_t connection, Result<UniqueFd> socket);
  void Refuse(std::uint64_t connection, std::uint64_t task);
  void OnClosed(std::uint64_t connection);
  [[nodiscard]] const TaskListener* ListenerOf(std::uint64_t task) const;

  void Poll();
  void FindListener(std::uint64_t id, const HostedTask& task, Served& served);
  void CheckIdle(std::uint64_t id, const HostedTask& task, Served& served);

  HostContext& context_;
  const HostedTasks& tasks_;
  SystemClock clock_;
  std::list<std::unique_ptr<Tunnel>> candidates_;
  std::unique_ptr<Tunnel> tunnel_;
  std::uint16_t port_ = 0;  // 0 until home has named it
  Nanos idle_{};
  std::map<std::uint64_t, Served> served_;
  std::map<std::uint64_t, Connection> connections_;
  Nanos changed_at_{};
  Timer timer_;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOST_PORT_SERVER_H_
