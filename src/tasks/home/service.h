// Home's end of `ssirun --port`: gives each connection to the listening task
// that has the fewest, keeps it waiting while there is none, and has idle tasks
// saved. Nothing is read from a client before a task has taken its connection,
// so no request is sent twice.
#ifndef SSI_TASKS_HOME_SERVICE_H_
#define SSI_TASKS_HOME_SERVICE_H_

#include <deque>
#include <map>
#include <optional>

#include "tasks/home/task_table.h"
#include "tasks/home/worker_set.h"
#include "tasks/ports/home_port.h"
#include "tasks/ports/tunnel.h"

namespace ssi::tasks {

// Owner:   DirectExecutor.
// Threads: event loop thread only.
class Service {
 public:
  // The reason in the SAVED event of a task that is to become dormant.
  static constexpr const char* kIdleReason = "--idle";

  Service(Worker::Context& context, const PortOption& option, TaskTable& tasks,
          const WorkerSet& workers, HomePort::Say say);

  Status Listen() { return port_.Listen(context_.loop); }
  // Follows the changes of tasks and workers. Not to be called from a hook.
  void Update();
  // Call once no task is left. Their last answers get a few seconds.
  bool IsDelivering();

 private:
  struct Backend {
    std::uint64_t last_connection = 0;
    Nanos overdue_at{};  // when it last failed to take a connection in time
  };
  // The tunnel to one task host.
  struct Link {
    std::unique_ptr<proto::Dial> dial;
    std::unique_ptr<Tunnel> tunnel;
    Nanos retry_at{};
    std::map<std::uint64_t, Backend> listening;  // by task
  };
  struct Route {
    Link* link = nullptr;
    std::uint64_t task = 0;
  };
  struct Offer {
    UniqueFd socket;
    Nanos made_at{};
  };

  void Connect(const Worker& worker, Link& link);
  void OnLost(Link& link);
  void OnNote(Link& link, const TunnelNote& note);

  void OnConnection(UniqueFd socket);
  // Prefers those that are not overdue.
  std::optional<Route> Choose();
  [[nodiscard]] static bool IsOverdue(const Route& route);
  void Assign();
  void TakeBack(std::uint64_t connection);
  void Forget(std::uint64_t connection);
  void ReviewOffers();
  void WakeIfBusy();

  Worker::Context& context_;
  const PortOption& option_;
  TaskTable& tasks_;
  const WorkerSet& workers_;
  SystemClock clock_;
  HomePort port_;
  std::map<std::string, Link> links_;  // by host
  std::deque<UniqueFd> waiting_;
  // By connection. One that is offered to a second task gets a new number.
  std::map<std::uint64_t, Route> routes_;
  std::map<std::uint64_t, Offer> offers_;
  std::map<std::uint64_t, std::size_t> counts_;  // of routes by task; never 0
  std::uint64_t last_connection_ = 0;
  std::optional<Nanos> deliver_until_;
  Timer review_;
  Timer update_;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOME_SERVICE_H_
