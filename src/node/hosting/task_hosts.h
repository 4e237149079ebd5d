// Starts and tracks this node's task hosts (src/tasks): one process for each
// batch with direct tasks here. Used by the daemon, Hosting and TaskRouter.
#ifndef SSI_NODE_HOSTING_TASK_HOSTS_H_
#define SSI_NODE_HOSTING_TASK_HOSTS_H_

#include <sys/types.h>

#include <map>
#include <optional>
#include <string>

#include "base/loop.h"
#include "node/hosting/session_hosts.h"
#include "node/hosting/sessions.h"
#include "node/hosting/task_admission.h"
#include "node/options.h"

namespace ssi {

// A host that has been connected ends by itself, whatever becomes of its home.
//
// Owner:   the daemon.
// Threads: event loop thread only.
class TaskHosts {
 public:
  // `address` is the one on which the daemon listens.
  TaskHosts(Loop& loop, const Clock& clock, const DaemonOptions& options,
            const std::string& address);

  [[nodiscard]] TaskAdmission& admission() { return admission_; }
  [[nodiscard]] bool Has(const proto::SessionId& session) const {
    return processes_.Has(session);
  }
  // Hands over a connection for which Has() is true.
  void Connect(proto::Greeted greeted);

  // Asks hosts to save and stop their tasks. Close the node first.
  void AskToLeave(const wire::GuestsLeave& leave,
                  const HomeFilter& from = AnyHome);
  void SendToAll(const wire::GuestMessage& message) const {
    processes_.SendToAll(message);
  }
  // Returns whether all have answered, and returned their slots. List() cannot
  // show that no task runs, since it lags behind.
  [[nodiscard]] bool IsVacated() const;

  void List(wire::ProcessesResponse& list) const;
  // How often a host has been given slots.
  [[nodiscard]] std::uint64_t grants() const { return grants_; }
  // Total memory of all tasks, as last reported.
  [[nodiscard]] std::uint64_t memory() const;
  // To save them one after another, likewise.
  [[nodiscard]] Nanos TimeToSave() const;
  // For the hosts that start from now on.
  void set_allocation_length(Nanos length) { allocation_length_ = length; }
  // That any task needs in order to save itself.
  [[nodiscard]] Nanos LongestNotice() const;
  // Returns the task to which a process of this node belongs, or nullopt if it
  // is not below a host. The number is 0 if the host has not reported the task.
  [[nodiscard]] std::optional<wire::ProcessStatus> TaskOf(pid_t pid) const;

 private:
  struct Host {
    std::string id;
    std::string home;
    Nanos notice{};
    wire::ProcessesResponse tasks{};
    Nanos time_to_save{};
    bool owes_list = false;
  };

  TaskAdmission::Hooks AdmissionHooks();
  Result<wire::SessionOpened> Start(const wire::TaskHostRequest& request);
  void OnMessage(const std::string& session, const wire::GuestMessage& message);
  void OnExited(const std::string& session);
  void Complete(const Host& host, wire::ProcessStatus& task) const;

  const DaemonOptions& options_;
  std::string local_address_;
  std::map<std::string, Host> hosts_;  // by session
  std::uint64_t grants_ = 0;
  Nanos allocation_length_{};
  SessionHosts processes_;
  TaskAdmission admission_;
};

}  // namespace ssi

#endif  // SSI_NODE_HOSTING_TASK_HOSTS_H_
