// Log of the balancer's latest findings on one process. Balancing keeps it for
// `ssictl why`; the decisions themselves are made in balancer/policy.h.
#ifndef SSI_NODE_BALANCING_DECISION_LOG_H_
#define SSI_NODE_BALANCING_DECISION_LOG_H_

#include <cstddef>
#include <deque>

#include "balancer/policy.h"
#include "base/clock.h"
#include "proto/control.pb.h"

namespace ssi {

// Repeated findings are merged into one entry with the latest figures.
class DecisionLog {
 public:
  static constexpr std::size_t kMaxEntries = 8;
  static constexpr std::size_t kMaxNodes = 8;  // per entry, the cheapest

  void Add(const balancer::Finding& finding,
           const balancer::ProcessView& process, Nanos real);
  // Records that the last chosen migration was refused.
  void AddRefusal(const std::string& text, Nanos real);
  void List(wire::WhyResponse& why) const;

 private:
  struct Entry {
    balancer::Finding::Kind kind{};
    std::string to;
    wire::Decision decision;
  };
  void Push(Entry entry);

  std::deque<Entry> entries_;  // the oldest first
};

}  // namespace ssi

#endif  // SSI_NODE_BALANCING_DECISION_LOG_H_
