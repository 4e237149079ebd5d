// Operations on all that runs on this node: guests, whole jobs, direct tasks
// and its own jobs. Used by the daemon and AllocationWatch to evacuate it.
#ifndef SSI_NODE_HOSTING_NODE_WORK_H_
#define SSI_NODE_HOSTING_NODE_WORK_H_

#include <cstdint>
#include <functional>
#include <string>

#include "node/control/control_server.h"
#include "node/hosting/hosting.h"
#include "node/hosting/job_hosts.h"

namespace ssi {

// Owner:   the daemon.
// Threads: event loop thread only.
class NodeWork {
 public:
  // Handles a request as if ssictl had sent it.
  using Ask = std::function<void(const wire::Request&,
                                 std::function<void(wire::Response)>)>;

  NodeWork(GuestHosts& guests, JobHosts& jobs, TaskHosts& tasks,
           Hosting& hosting, ControlServer& own_jobs, Ask ask)
      : guests_(guests),
        jobs_(jobs),
        tasks_(tasks),
        hosting_(hosting),
        own_jobs_(own_jobs),
        ask_(std::move(ask)) {}

  // Includes whole jobs.
  void EvictGuests(const wire::GuestsLeave& leave,
                   const HomeFilter& from = AnyHome);
  void EvictTasks(const wire::GuestsLeave& leave,
                  const HomeFilter& from = AnyHome);
  // Sends to all guest supervisors, job hosts and task hosts.
  void TellHosts(const wire::GuestMessage& message);
  // Checkpoints this node's jobs, and some of its tasks. They keep running.
  void Checkpoint(const HomeFilter& tasks_from);

  // Returns the bytes that an evacuation would send or save, apart from tasks.
  std::uint64_t MeasureMemory();
  [[nodiscard]] Nanos TimeToSaveTasks() const { return tasks_.TimeToSave(); }
  void SetAllocationLength(Nanos length) {
    tasks_.set_allocation_length(length);
  }
  [[nodiscard]] Nanos LongestNotice() const { return tasks_.LongestNotice(); }
  // Returns whether anything runs, or a task has run since the last call.
  bool WasBusy();

 private:
  void CheckpointOne(const std::string& home, std::int32_t pid);

  GuestHosts& guests_;
  JobHosts& jobs_;
  TaskHosts& tasks_;
  Hosting& hosting_;
  ControlServer& own_jobs_;
  Ask ask_;
  // Of its jobs' processes on other nodes, which a checkpoint brings home.
  std::uint64_t memory_away_ = 0;
  bool is_listing_ = false;
  std::uint64_t grants_seen_ = 0;
};

}  // namespace ssi

#endif  // SSI_NODE_HOSTING_NODE_WORK_H_
