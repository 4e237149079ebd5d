#ifndef SSI_NODE_HOSTING_ENDING_SOON_H_
#define SSI_NODE_HOSTING_ENDING_SOON_H_

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/loop.h"
#include "proto/control.pb.h"

namespace ssi {

// What this node does when its machine will soon be taken away, as a batch
// system warns its jobs: guests go home, and its own jobs that have checkpoints
// are saved now. Nothing is ended: what has time enough may come to its end.
//
// Owner:   the daemon.
// Threads: the loop's.
class EndingSoon {
 public:
  using Respond = std::function<void(wire::Response)>;
  struct Hooks {
    std::function<void()> take_no_more_guests;
    // But those of these homes.
    std::function<void(const std::string& reason,
                       const std::vector<std::string>& homes)>
        ask_guests_to_leave;
    // Since then it is known who they are.
    std::function<bool()> knows_guests;
    // Of this node's jobs, and its guests.
    std::function<void(Respond)> processes;
    std::function<void(Respond)> jobs;
    std::function<void(std::int32_t pid, Respond)> save;
  };

  // `homes`: the nodes that end together with this one, as one job of a batch
  // system. Their guests stay: they would find no more time at home, and less
  // room.
  // `limit`: for guests to go home.
  EndingSoon(Loop& loop, std::string node, std::vector<std::string> homes,
             Hooks hooks, Nanos limit = std::chrono::seconds(30));

  // Answers with the node's jobs, as they are saved then, and the guests that
  // have not gone. Who asks while that is under way hears of the same.
  void Begin(Respond respond);

 private:
  void Save();
  void OnSaved();
  void LookForGuests();
  void OnProcesses(const wire::ProcessesResponse& processes);
  [[nodiscard]] bool IsToGo(const wire::ProcessStatus& process) const;
  void EndIfComplete();
  void Answer(wire::JobsResponse jobs);

  std::string node_;
  std::vector<std::string> homes_;
  Hooks hooks_;
  std::vector<Respond> asked_;
  std::size_t being_saved_ = 0;
  int most_looks_;
  int looks_ = 0;
  bool looks_for_guests_ = false;
  std::vector<wire::ProcessStatus> guests_;  // that are to go yet
  Timer timer_;
};

}  // namespace ssi

#endif  // SSI_NODE_HOSTING_ENDING_SOON_H_
