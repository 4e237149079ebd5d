// One round of decisions of PlacementQueue: which processes run at home, which
// wait, and which leave for which node. Pure.
//
// Tasks may wait for each other, so holding one must not be final. A task on a
// pipe follows its peer, and a queue that does not advance lets more and more
// tasks go on without a slot.
#ifndef SSI_BALANCER_PLACEMENT_ROUND_H_
#define SSI_BALANCER_PLACEMENT_ROUND_H_

#include <map>
#include <string_view>
#include <vector>

#include "balancer/placement_queue.h"

namespace ssi::balancer {

class PlacementRound {
 public:
  static constexpr unsigned kMovesAtOnce = 16;

  PlacementRound(PlacementQueue& queue, Nanos now);
  std::vector<PlacementOrder> Run();

 private:
  using State = QueuedTask::State;
  using Pipes = std::map<std::string_view, int>;
  struct Target {
    const SlotOffer::Node* node = nullptr;
    unsigned used = 0;
    unsigned recent = 0;  // arrivals whose memory the node may not report yet
  };

  void Count(QueuedTask& task);
  void CountRemote(const QueuedTask& task);
  void CountAtHome(const QueuedTask& task, int change);
  void CountPipes(const QueuedTask& task);
  [[nodiscard]] bool IsStarter(const QueuedTask& task) const;
  [[nodiscard]] bool HasRunningPeer(const QueuedTask& task) const;
  [[nodiscard]] int StarterLimit() const;
  [[nodiscard]] int HomeRoom() const;
  [[nodiscard]] int FreeSlots() const;
  [[nodiscard]] bool IsWorthSending(const QueuedTask& task) const;
  Plan PlanOf(const QueuedTask& task);
  Target* Pick(const QueuedTask& task, bool overcommits);

  void Restrain(QueuedTask& task);
  void DetectStall();
  bool Admit(QueuedTask& task);
  bool Force(QueuedTask& task);
  [[nodiscard]] bool FitsAtHome(const QueuedTask& task) const;
  [[nodiscard]] bool MayStartAtHome(const QueuedTask& task) const;

  void Hold(QueuedTask& task, State state);
  void RunAtHome(QueuedTask& task, State state);
  void Send(QueuedTask& task, Target& target);

  PlacementQueue& queue_;
  const SlotOffer& offer_;
  Nanos now_;
  Terms terms_;
  std::vector<PlacementOrder> orders_;
  SlotDemand demand_;
  std::vector<Target> targets_;
  std::vector<QueuedTask*> held_;
  std::vector<QueuedTask*> running_;  // at home
  std::map<std::string_view, Plan> plans_;
  Pipes inputs_;  // pipes of the tasks that are not held
  Pipes outputs_;

  struct {
    int busy = 0;
    int computing = 0;
    int starters = 0;
    int fresh_starters = 0;
    int future_guests = 0;  // starters that will need a slot
    int loaded = 0;         // held or departing, with their memory
    std::map<std::string_view, int> by_file;  // starters and paused tasks
  } home_;
  struct {
    unsigned all = 0;
    unsigned departing = 0;
    unsigned idle = 0;
  } away_;
};

}  // namespace ssi::balancer

#endif  // SSI_BALANCER_PLACEMENT_ROUND_H_
