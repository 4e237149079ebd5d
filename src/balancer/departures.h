#ifndef SSI_BALANCER_DEPARTURES_H_
#define SSI_BALANCER_DEPARTURES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "balancer/policy.h"
#include "base/clock.h"

namespace ssi::balancer {

// What a home has moved lately, and what of it has ended: the loads do not tell
// fully of it yet, since each is an average and some seconds old.
//
// Owner:   who decides for the processes of a home.
// Threads: none of its own; a plain value.
class Departures {
 public:
  void Add(const Choice& choice, const ProcessView& process, Nanos now);
  // The last that was added of it has not come about.
  void Cancel(std::int32_t pid);
  // It has ended on `node`.
  void End(std::int32_t pid, const std::string& node, double work, Nanos now);
  // Corrects the loads of `views`.
  void Count(std::vector<NodeView>& views, Nanos now);
  // Whether this home is the only one that has work there: then it knows better
  // than any load how much that is.
  [[nodiscard]] bool IsOursAlone(const NodeView& node, Nanos now) const;

 private:
  struct Sent {
    std::int32_t pid = 0;
    std::string from;
    std::string to;
    double work = 0;
    std::uint64_t memory = 0;
    Nanos at{};
    bool ended = false;
  };

  std::vector<Sent> sent_;
};

}  // namespace ssi::balancer

#endif  // SSI_BALANCER_DEPARTURES_H_
