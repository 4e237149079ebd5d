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

// What a person has this node do: its switches, and sending home at once its
// own processes that are away (bring), its guests (expel), or both before it
// ends (leave). Whatever does not go is asked again until it does, or until the
// switch that goes with it is turned off.
//
// Owner:   the daemon.
// Threads: the loop's.
class Steering {
 public:
  using Respond = std::function<void(wire::Response)>;
  struct Hooks {
    // Of this node's jobs, and its guests.
    std::function<void(Respond)> processes;
    std::function<void(const wire::MoveRequest&, Respond)> move;
    std::function<void(const std::string& reason)> ask_guests_to_leave;
    // Since then it is known who they are.
    std::function<bool()> knows_guests;
    // The others are to know that it is about to leave.
    std::function<void()> leaving;
    std::function<void()> left;
  };

  // `switches`: balancer/switches.h, as its options say.
  Steering(Loop& loop, Hooks hooks, std::uint32_t switches);

  [[nodiscard]] std::uint32_t switches() const { return switches_; }
  [[nodiscard]] bool leaving() const;

  void Set(const wire::SwitchesRequest& request, const Respond& respond);
  // These tell, with `more`, of each process that has gone.
  void Bring(Respond respond);
  void Expel(Respond respond);
  // What has not gone when `limit` has passed is named, and left behind.
  void Leave(std::chrono::nanoseconds limit, Respond respond);

 private:
  // A process by its home and its number there.
  using Key = std::pair<std::string, std::int32_t>;
  struct Departure {
    std::uint32_t needs = 0;  // ends without these switches
    bool own = false;
    bool guests = false;
    Respond respond{};
    std::map<Key, std::string> left{};  // to go yet, in words
    std::set<Key> all{};
    std::size_t told = 0;
    bool looked = false;
    bool waits = false;  // for an answer of one that may be on its way out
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
  bool looking_ = false;
  // Own processes that have been told to come and have not answered, those that
  // are here to stay, and why others have not come.
  std::set<std::int32_t> asked_;
  std::set<std::int32_t> stay_;
  struct Refusal {
    std::string why;
    int pause = 1;  // so many looks until it is asked again
    int left = 0;
  };
  std::map<std::int32_t, Refusal> refusals_;
  int looks_ = 0;
  Timer look_timer_;
  Timer limit_timer_;
};

}  // namespace ssi

#endif  // SSI_NODE_CONTROL_STEERING_H_
