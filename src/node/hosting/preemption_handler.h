// Handles a preemption notice, such as a batch system's warning that the
// allocation is about to expire: sends guests home and checkpoints this node's
// jobs. The daemon triggers it on SIGUSR1, SIGUSR2 or a request from ssictl.
#ifndef SSI_NODE_HOSTING_PREEMPTION_HANDLER_H_
#define SSI_NODE_HOSTING_PREEMPTION_HANDLER_H_

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/loop.h"
#include "proto/control.pb.h"

namespace ssi {

// Only jobs that have checkpoints enabled are saved. Nothing is killed, so a
// job may still finish in the remaining time.
//
// Owner:   the daemon.
// Threads: event loop thread only.
class PreemptionHandler {
 public:
  using Respond = std::function<void(wire::Response)>;
  struct Hooks {
    std::function<void()> take_no_more_guests;
    // Guests from `homes` are exempt.
    std::function<void(const std::string& reason,
                       const std::vector<std::string>& homes)>
        ask_guests_to_leave;
    // Returns whether the guest list has been refreshed since
    // ask_guests_to_leave.
    std::function<bool()> knows_guests;
    // Lists the processes of this node's jobs, and its guests.
    std::function<void(Respond)> processes;
    std::function<void(Respond)> jobs;
    std::function<void(std::int32_t pid, Respond)> save;
  };

  // `homes` are the nodes that terminate together with this one, as part of the
  // same batch job. Their guests remain here: at home they would have no more
  // time and less capacity. `limit` is the time allowed for the other guests to
  // leave.
  PreemptionHandler(Loop& loop, std::string node,
                    std::vector<std::string> homes, Hooks hooks,
                    Nanos limit = std::chrono::seconds(30));

  // Responds, when done, with the checkpoint status of this node's jobs and the
  // guests that have not left. Calls made meanwhile get the same response.
  void Begin(Respond respond);

 private:
  void Save();
  void OnSaved();
  void PollGuests();
  void OnProcesses(const wire::ProcessesResponse& processes);
  [[nodiscard]] bool MustLeave(const wire::ProcessStatus& process) const;
  void EndIfComplete();
  void Answer(wire::JobsResponse jobs);

  std::string node_;
  std::vector<std::string> homes_;
  Hooks hooks_;
  std::vector<Respond> asked_;
  std::size_t being_saved_ = 0;
  int max_polls_;
  int looks_ = 0;
  bool polling_guests_ = false;
  std::vector<wire::ProcessStatus> guests_;  // still to leave
  Timer timer_;
};

}  // namespace ssi

#endif  // SSI_NODE_HOSTING_PREEMPTION_HANDLER_H_
