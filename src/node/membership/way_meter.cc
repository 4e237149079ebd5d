#include "node/membership/way_meter.h"

#include <utility>

namespace ssi {

namespace {

using namespace std::chrono_literals;

// A node that does not answer for so long is passed over.
constexpr Nanos kGreetingLost = 1s;
// Between two questions, once all have been asked.
constexpr Nanos kOften = 1s;
constexpr Nanos kSeldom = 10s;

}  // namespace

void WayMeter::Look(bool needed) {
  Nanos now = clock_.Boot();
  Nanos pause = needed ? kOften : kSeldom;
  if ((waits_since_ && now - *waits_since_ < kGreetingLost) ||
      (knew_all_ && now - *knew_all_ < pause)) {
    return;
  }
  std::string next = Next();
  if (next.empty()) {
    return;  // who comes is asked at once
  }
  if (asked_.contains(next)) {
    knew_all_ = now;
  }
  asked_[next] = now;
  Ask(next, false);
}

std::string WayMeter::Next() const {
  std::string next;
  Nanos longest_ago = Nanos::max();
  auto nodes = hooks_.nodes();
  for (int i = 1; i < nodes.nodes_size(); ++i) {
    const std::string& name = nodes.nodes(i).info().name();
    auto asked = asked_.find(name);
    Nanos at = asked == asked_.end() ? Nanos(0) : asked->second;
    if (nodes.nodes(i).state() == "up" && at < longest_ago) {
      next = name;
      longest_ago = at;
    }
  }
  return next;
}

// The first answer may have had to wait for a connection: the next one counts.
void WayMeter::Ask(const std::string& node, bool counts) {
  Nanos sent = clock_.Boot();
  waits_since_ = sent;
  hooks_.greet(node, [this, node, counts, sent] {
    if (waits_since_ != sent) {
      return;  // too late
    }
    waits_since_.reset();
    if (counts) {
      Nanos now = clock_.Boot();
      costs_.AddRoundTrip(node, now - sent, now);
    } else {
      Ask(node, true);
    }
  });
}

}  // namespace ssi
