// Carries out the user's commands to a node: setting policy switches, recalling
// its remote processes (bring), evicting its guests (expel), or both before
// shutdown (leave). The daemon calls it for ssictl requests and termination
// signals.
#ifndef SSI_NODE_CONTROL_STEERING_H_
#define SSI_NODE_CONTROL_STEERING_H_

#include <chrono>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "base/loop.h"
#include "proto/control.pb.h"

namespace ssi {

// Migrations are retried until they succeed or the command's switch is turned
// off.
//
// Owner:   the daemon.
// Threads: event loop thread only.
class Steering {
 public:
  using Respond = std::function<void(wire::Response)>;
  struct Hooks {
    // Lists the processes of this node's jobs, and its guests.
    std::function<void(Respond)> processes;
    std::function<void(const wire::MoveRequest&, Respond)> move;
    std::function<void(const std::string& reason)> ask_guests_to_leave;
    // Returns whether the guest list has been refreshed since
    // ask_guests_to_leave.
    std::function<bool()> knows_guests;
    // Announces to the other nodes that this one is about to leave.
    std::function<void()> leaving;
    std::function<void()> left;
  };

  // `switches` is the initial mask (balancer/switches.h) from the options.
  Steering(Loop& loop, Hooks hooks, std::uint32_t switches);

  [[nodiscard]] std::uint32_t switches() const { return switches_; }
  [[nodiscard]] bool leaving() const;

  void Set(const wire::SwitchesRequest& request, const Respond& respond);
  // These report progress in responses that have `more` set.
  void Bring(Respond respond);
  void Expel(Respond respond);
  // Processes that have not migrated within `limit` are reported and abandoned.
  void Leave(std::chrono::nanoseconds limit, Respond respond);

 private:
  // Home node and pid at home.
  using Key = std::pair<std::string, std::int32_t>;
  struct Departure {
    std::uint32_t needs = 0;  // cancelled if these switches are cleared
    bool own = false;
    bool guests = false;
    Respond respond{};
    std::map<Key, std::string> left{};  // remaining, with descriptions
    std::set<Key> all{};
    std::size_t told = 0;
    bool looked = false;
    bool waits = false;  // for a reply from a process that may be leaving
  };

  void Begin(Departure departure);
  void Look();
  void OnProcesses(const wire::ProcessesResponse& processes);
  void OnProcess(const wire::ProcessStatus& process);
  void Send(const wire::ProcessStatus& process);
  void Tell(Departure& departure, bool more);
  void GiveUp();
  [[nodiscard]] std::string Describe(const wire::ProcessStatus& process) const;

  Hooks hooks_;
  std::uint32_t switches_;
  std::list<Departure> departures_;
  bool polling_ = false;
  // This node's processes with a pending request to return, those that are home
  // for good, and the reasons why others have not returned.
  std::set<std::int32_t> asked_;
  std::set<std::int32_t> stay_;
  struct Refusal {
    std::string why;
    int pause = 1;  // polls until the next retry
    int left = 0;
  };
  std::map<std::int32_t, Refusal> refusals_;
  int looks_ = 0;
  Timer poll_timer_;
  Timer limit_timer_;
};

}  // namespace ssi

#endif  // SSI_NODE_CONTROL_STEERING_H_
