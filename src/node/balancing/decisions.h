#ifndef SSI_NODE_BALANCING_DECISIONS_H_
#define SSI_NODE_BALANCING_DECISIONS_H_

#include <cstddef>
#include <deque>

#include "balancer/policy.h"
#include "base/clock.h"
#include "proto/control.pb.h"

namespace ssi {

// The last that the balancer has found of one process, for `ssictl why`. What
// it finds again and again is one entry, with the newest numbers.
class Decisions {
 public:
  static constexpr std::size_t kMost = 8;
  static constexpr std::size_t kMostNodes = 8;  // in each, the cheapest ones

  void Add(const balancer::Finding& finding,
           const balancer::ProcessView& process, Nanos real);
  // What came of the last one: the node's refusal.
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

#endif  // SSI_NODE_BALANCING_DECISIONS_H_
