// Answers the requests for task hosts, queues those that wait for a slot, and
// tells running hosts their slots. Does no I/O of its own; used by TaskHosts.
#ifndef SSI_NODE_HOSTING_TASK_ADMISSION_H_
#define SSI_NODE_HOSTING_TASK_ADMISSION_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "balancer/slot_ledger.h"
#include "base/clock.h"
#include "base/result.h"
#include "proto/control.pb.h"

namespace ssi {

struct TaskLimits {
  std::string refused;  // why the node never takes tasks; empty if it does
  std::string closed;   // why it takes none at present
  balancer::Resources largest_task;
  balancer::Resources capacity;  // for all tasks, at present
  // If set, returns why it takes none from this home at present, or "".
  std::function<std::string(const std::string& home)> closed_to{};
};

wire::Response TaskHostVerdict(wire::TaskHostResponse::Verdict verdict,
                               const std::string& reason = "");

// Hosts are named by TaskHostRequest.host.
//
// Owner:   TaskHosts.
// Threads: event loop thread only.
class TaskAdmission {
 public:
  using Respond = std::function<void(wire::Response)>;
  // No hook or Respond may call back.
  struct Hooks {
    std::function<Result<wire::SessionOpened>(const wire::TaskHostRequest&)>
        start;
    std::function<void(const std::string& session, const wire::SlotGrant&)>
        grant;
    std::function<void(const std::string& session)> end;
  };
  // A request waits this long, so that those of dead batches expire.
  static constexpr Nanos kWaitLimit = std::chrono::seconds(5);
  static constexpr Nanos kRepeatLimit = std::chrono::seconds(3);
  static constexpr Nanos kConnectLimit = std::chrono::seconds(15);

  TaskAdmission(const Clock& clock, const std::vector<unsigned>& cpus,
                unsigned gpus, Hooks hooks)
      : clock_(clock), hooks_(std::move(hooks)), ledger_(cpus, gpus) {}

  // Call periodically: this also enforces the time limits.
  void SetLimits(TaskLimits limits);
  void OnRequest(const wire::TaskHostRequest& request, const Respond& respond);
  void OnConnected(const std::string& host);
  void OnUse(const std::string& host, const wire::SlotUse& use);
  void OnExited(const std::string& host);

  // Returns whether the host has a slot and may have been given a task for it.
  [[nodiscard]] bool MayRunTasks(const std::string& host) const;
  [[nodiscard]] balancer::Resources Reserved() const {
    return ledger_.Reserved();
  }
  // For GuestSlots. SetLimits() passes its changes on to the task hosts.
  [[nodiscard]] balancer::SlotLedger& ledger() { return ledger_; }

 private:
  enum class State : std::uint8_t {
    kWaiting,
    kAwaitingRepeat,  // answered as busy; keeps its place, and any slots
    kStarted,
    kConnected,
  };
  struct Entry {
    State state = State::kAwaitingRepeat;
    Nanos deadline{};               // of each state but kConnected
    wire::TaskHostRequest request;  // with the latest `wanted`
    Respond respond;                // in kWaiting
    wire::SlotGrant grant;          // not yet sent
    wire::SessionOpened session;

    [[nodiscard]] bool has_process() const {
      return state == State::kStarted || state == State::kConnected;
    }
  };

  [[nodiscard]] std::string WhyRefused(
      const wire::TaskHostRequest& request) const;
  [[nodiscard]] std::string WhyClosedTo(
      const wire::TaskHostRequest& request) const;
  [[nodiscard]] wire::Response NoRoom(
      const wire::TaskHostRequest& request) const;
  void UpdateDemand(const Entry& entry);
  void Enqueue(const wire::TaskHostRequest& request, const Respond& respond);
  void StopWaiting(Entry& entry, const wire::Response& response);
  void StartIfGranted(Entry& entry);
  void Drop(const std::string& host);
  void Distribute();

  const Clock& clock_;
  Hooks hooks_;
  TaskLimits limits_;
  balancer::SlotLedger ledger_;
  std::map<std::string, Entry> entries_;
};

}  // namespace ssi

#endif  // SSI_NODE_HOSTING_TASK_ADMISSION_H_
