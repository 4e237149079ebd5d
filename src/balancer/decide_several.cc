#include "balancer/decide_several.h"

#include <algorithm>
#include <utility>

#include "balancer/departures.h"

namespace ssi::balancer {

Moves DecideSeveral(const std::vector<NodeView>& nodes,
                    std::vector<ProcessView> processes, const std::string& home,
                    std::size_t most, const Random& random) {
  Moves moves;
  Departures made;
  while (moves.choices.size() < most) {
    auto now = nodes;
    made.Count(now, Nanos(0));
    auto decision = Decide(now, processes, home, {}, random);
    if (!decision.choice) {
      std::ranges::move(decision.findings, std::back_inserter(moves.findings));
      break;
    }
    const Choice& choice = *decision.choice;
    auto process = std::ranges::find(processes, choice.pid, &ProcessView::pid);
    auto finding =
        std::ranges::find(decision.findings, choice.pid, &Finding::pid);
    moves.findings.push_back(*finding);
    made.Add(choice, *process, Nanos(0));
    processes.erase(process);
    moves.choices.push_back(choice);
  }
  return moves;
}

}  // namespace ssi::balancer
